package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin"
	"github.com/quorate/quorate/internal/config"
	"github.com/quorate/quorate/snapshot/sqldump"
	"github.com/quorate/quorate/sqlplan"
)

const (
	importTimeoutDefault = time.Minute
	// importBatchDefault is about ten thousand rows. The cost of a batch is then negligible, and other writes wait only
	// briefly.
	importBatchDefault = 1 << 20
	importBatchMax     = 16 << 20
)

// importing has the flags of `quorate import`.
type importing struct {
	o         requestCommand
	format    string
	name      string
	database  string
	batch     config.Size
	fromStart bool
}

func newImport() *cobra.Command {
	i := importing{batch: importBatchDefault}
	cmd := &cobra.Command{
		Use:   "import FILE|-",
		Short: "Load SQL, or an SQLite database, into a running cluster",
		Long: `Load a file into a running cluster, while others use it:

  output of quorate dump      is restored as it was
  script of pg_dump for psql  has the meaning that it has in a session
  script for sqlite3          has the meaning that it has in SQLite
  SQLite database file        must not be written to during the import

Each batch of statements is applied completely or not at all. If a statement is refused,
its line is printed, and earlier batches remain. Import progress is stored in the
cluster: the same command continues there. Foreign keys are checked at the end.`,
		Example: `  quorate import meta.sql
  quorate import app.sqlite --endpoint http://10.0.0.3:8432
  pg_dump app | quorate import -`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return i.run(cmd, args[0]) },
	}
	i.o.output.addFlag(cmd)
	i.o.nodes.add(cmd, importTimeoutDefault)
	flags := cmd.Flags()
	flags.Lookup("timeout").Usage = "how long to retry when no member can take a batch"
	flags.StringVar(&i.format, "format", "auto", "`FORMAT` of the SQL: quorate, sqlite, postgresql, or auto: by how the file begins")
	flags.StringVar(&i.name, "name", "", "`NAME` under which the cluster stores the progress (default the file's name)")
	flags.StringVar(&i.database, "database", "", "`NAME` of the database for a script in PostgreSQL's SQL (default quorate)")
	flags.Var(&sizeFlag{&i.batch}, "batch-size", "how much SQL goes into one batch")
	flags.BoolVar(&i.fromStart, "from-start", false, "forget the progress of an unfinished import of this name")
	return cmd
}

// sizeFlag implements pflag.Value for a size.
type sizeFlag struct{ size *config.Size }

func (f *sizeFlag) Set(text string) error { return f.size.UnmarshalText([]byte(text)) }
func (f *sizeFlag) String() string        { return f.size.String() }
func (f *sizeFlag) Type() string          { return "SIZE" }

// importJSON is the output of `quorate import -o json`. Fields may be added, but not changed or removed.
type importJSON struct {
	File       string   `json:"file"`
	Statements int      `json:"statements"`
	Rows       int64    `json:"rows"`       // without those of unanswered batches
	Unanswered int      `json:"unanswered"` // batches that were loaded, but whose answer was lost
	Bytes      int64    `json:"bytes"`
	WentOnAt   int64    `json:"went_on_at"` // the position where an earlier import had stopped, or 0
	Seconds    float64  `json:"seconds"`
	Notes      []string `json:"notes,omitempty"` // what is imported differently or not at all
	Violations []string `json:"violations"`
	Violating  int64    `json:"violating"`
}

func (r *importJSON) sentence() string {
	rows := counted(int(r.Rows), "row")
	if r.Unanswered > 0 {
		rows += fmt.Sprintf(" (without those of batches whose answer was lost: %d)", r.Unanswered)
	}
	return fmt.Sprintf("imported %s: %s, %s, %s in %.1f s", r.File, counted(r.Statements, "statement"), rows, bytesText(r.Bytes), r.Seconds)
}

func (i *importing) run(cmd *cobra.Command, file string) error {
	var format sqldump.Format
	switch f := sqldump.Format(strings.ToLower(i.format)); f {
	case "auto":
	case sqldump.Quorate, sqldump.SQLite, sqldump.PostgreSQL:
		format = f
	default:
		return usage(fmt.Errorf("format %q is not known", i.format), "It is quorate, sqlite, postgresql or auto.")
	}
	if i.batch < 1 || i.batch > importBatchMax {
		return usage(fmt.Errorf("--batch-size %v: expected at most %v", i.batch, config.Size(importBatchMax)), "")
	}
	f, err := openImport(cmd, file, format)
	if err != nil {
		return err
	}
	defer f.close()
	if i.name == "" {
		i.name = f.key
	}
	client := &importClient{endpoints: i.o.nodes.urls(cmd), timeout: i.o.nodes.timeout, name: i.name}
	defer client.http.CloseIdleConnections()
	l := &loading{importing: i, client: client, sum: sha256.New(), began: time.Now()}
	if err := l.run(cmd, f); err != nil {
		return err
	}
	r := &l.result
	r.File, r.Seconds = f.name, time.Since(l.began).Seconds()
	err = i.o.print(cmd, r.sentence(), r)
	if err == nil && r.Violating > 0 {
		err = failed(fmt.Errorf("everything is loaded, but foreign keys are violated in %s: %s", counted(int(r.Violating), "row"), strings.Join(r.Violations, "; ")), "Later writes are checked.")
	}
	return err
}

// loading is one run of an import. An earlier run may have loaded a part.
type loading struct {
	*importing
	source   *importSource
	client   *importClient
	progress *progress
	began    time.Time

	found   admin.ImportProgress // what the cluster has loaded
	at      admin.ImportProgress // after the last statement that was read
	sum     hash.Hash            // of the text up to at, and of the replacements of its statements
	pending bytes.Buffer         // text after at that was read
	batch   importBatch          // statements that were read and not sent
	result  importJSON
}

func (l *loading) run(cmd *cobra.Command, f *importFile) (err error) {
	ctx := cmd.Context()
	if l.database != "" && f.text.Format != sqldump.PostgreSQL {
		return usage(fmt.Errorf("--database is only for PostgreSQL's SQL, which %s is not", f.name), "A dump of Quorate has all databases. Files of SQLite go into the database quorate.")
	}
	if l.fromStart {
		if _, err := l.client.finish(ctx); err != nil {
			return err
		}
	}
	if l.found, err = l.client.progress(ctx); err != nil {
		return err
	}
	if l.source, err = f.prepare(ctx, cmd.ErrOrStderr(), &l.found); err != nil {
		return err
	}
	defer l.source.close()
	for _, note := range l.source.notes {
		cmd.PrintErrf("note: %s\n", note)
	}
	l.result.WentOnAt, l.result.Notes = l.found.Position, l.source.notes
	l.progress = newProgress(cmd.ErrOrStderr(), "importing", l.source.bytes)
	err = l.statements(cmd)
	l.progress.end()
	if err == nil {
		err = l.source.check()
	}
	if err != nil {
		return err
	}
	if l.source.statements > 0 && l.result.WentOnAt == 0 {
		l.result.Statements, l.result.Bytes = l.source.statements, f.bytes
	}
	findings, err := l.client.finish(ctx)
	l.result.Violations, l.result.Violating = findings.Violations, findings.Violating
	return err
}

// statements loads all statements that no earlier run has loaded.
func (l *loading) statements(cmd *cobra.Command) error {
	ctx := cmd.Context()
	reader := sqldump.NewReader(io.TeeReader(l.source, &l.pending), l.source.format, 0, 1)
	l.at.Line = 1
	var path sqlplan.SearchPath
	for {
		s, err := reader.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return importFailed(l.source.name, err)
		}
		text, format, revised := s.Text, l.source.format, false
		if l.source.outline != nil {
			text, format, revised = l.source.outline.Revise(s)
		}
		loaded := l.at.Position < l.found.Position
		if !loaded && !l.batch.takes(&s, format, int(l.importing.batch)) {
			if err := l.send(ctx); err != nil {
				return err
			}
		}
		if l.batch.statements == 0 {
			if l.batch.path = ""; path.Setting() != sqlplan.DefaultSearchPath {
				l.batch.path = cmp.Or(path.Setting(), `""`)
			}
		}
		if format == sqldump.PostgreSQL && sqldump.SetsPath(text) {
			path = path.After(text)
		}
		l.advance(s.End)
		if revised {
			l.sum.Write([]byte(text))
		}
		if !loaded {
			l.batch.add(&s, text, format)
		} else if err := l.resume(cmd); err != nil {
			return err
		}
	}
	if l.at.Position < l.found.Position {
		return l.errOther()
	}
	if err := l.send(ctx); err != nil {
		return err
	}
	if l.source.format == sqldump.Quorate && !reader.Complete() {
		return failed(fmt.Errorf("%s is truncated: the last line of the dump is missing. The statements before it are loaded", l.source.name), "To continue, run the same command with the complete file.")
	}
	return nil
}

// advance moves at to the end of a statement.
func (l *loading) advance(end int64) {
	text := l.pending.Next(int(end - l.at.Position))
	l.sum.Write(text)
	l.at.Position = end
	l.at.Line += countLines(text)
	l.progress.Write(text)
}

// resume checks, at the position where an earlier run has stopped, that it has loaded the same text.
func (l *loading) resume(cmd *cobra.Command) error {
	if l.at.Position < l.found.Position {
		return nil
	}
	if l.at.Position > l.found.Position || l.hash() != l.found.SHA256 {
		return l.errOther()
	}
	if l.source.derived {
		cmd.PrintErrln("continuing where the import stopped")
	} else {
		cmd.PrintErrf("continuing in line %d, where the import stopped\n", l.at.Line)
	}
	return nil
}

func (l *loading) errOther() error {
	return failed(fmt.Errorf("there is an unfinished import %q of another file, or %s has changed before line %d since it began", l.name, l.source.name, l.found.Line),
		"To import this file from its beginning, use --from-start, which forgets the unfinished import, or another --name.")
}

func (l *loading) hash() string { return hex.EncodeToString(l.sum.Sum(nil)) }

// send loads the batch.
func (l *loading) send(ctx context.Context) error {
	if l.batch.statements == 0 {
		return nil
	}
	l.at.SHA256 = l.hash()
	result, answered, err := l.client.send(ctx, &admin.ImportBatch{Position: l.found.Position, Line: l.batch.first, Format: string(l.batch.format),
		Text: l.batch.text.Bytes(), Reached: l.at, Database: l.database, SearchPath: l.batch.path})
	if err != nil {
		return l.source.explain(err)
	}
	l.result.Rows += result.Rows
	if !answered {
		l.result.Unanswered++
	}
	l.result.Bytes += l.at.Position - l.found.Position
	l.result.Statements += l.batch.statements
	l.found = l.at
	l.batch = importBatch{}
	return nil
}

// importBatch is the text of statements that are loaded together. It has the line breaks of the file, so that errors
// name the right line.
type importBatch struct {
	text       bytes.Buffer
	format     sqldump.Format
	path       string // the search path of the first statement, "" for the default
	first      int    // first line
	line       int    // last line
	statements int
}

// takes reports whether a statement can be added.
func (b *importBatch) takes(s *sqldump.Statement, format sqldump.Format, most int) bool {
	return b.statements == 0 || b.text.Len() < most && b.format == format && b.line <= s.Line
}

func (b *importBatch) add(s *sqldump.Statement, text string, format sqldump.Format) {
	if text == "" {
		return
	}
	if b.statements == 0 {
		b.format, b.first, b.line = format, s.Line, s.Line
	}
	b.statements++
	for ; b.line < s.Line; b.line++ {
		b.text.WriteByte('\n')
	}
	start := b.text.Len()
	b.text.WriteString(text)
	b.text.WriteString(sqldump.StatementEnd(text, format))
	b.line += countLines(b.text.Bytes()[start:])
}
