package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin"
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/exitcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/snapshot/sqldump"
	"github.com/quorate/quorate/snapshot/sqlscript"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
)

// importSource is the SQL text to load: the file itself, or the dump of a database.
type importSource struct {
	io.Reader
	name       string
	format     sqldump.Format
	bytes      int64            // 0 if not known
	outline    *sqldump.Outline // of a PostgreSQL script, or nil
	derived    bool             // the text is a dump of a database, whose line numbers mean nothing to the user
	statements int              // in the file; 0 if each of them is loaded
	notes      []string
	check      func() error // returns errors of the source after everything was read
	close      func()
}

func (f *importFile) source() *importSource {
	return &importSource{Reader: f.text, name: f.name, format: f.text.Format, bytes: f.bytes, check: func() error { return nil }, close: func() {}}
}

// prepare checks the whole file before anything is loaded, and returns the text to load. at is the progress of an
// earlier run.
func (f *importFile) prepare(ctx context.Context, out io.Writer, at *admin.ImportProgress) (*importSource, error) {
	reading := newProgress(out, "reading", f.bytes)
	defer reading.end()
	if f.text.Format != sqldump.Quorate {
		f.text.Reader = io.TeeReader(stoppedReader{ctx, f.text.Reader}, reading)
	}
	switch f.text.Format {
	case sqldump.Database:
		return openDatabase(ctx, f, f.path)
	case sqldump.SQLite:
		return f.prepareSQLite(ctx, at)
	case sqldump.PostgreSQL:
		return f.preparePostgreSQL(ctx)
	}
	return f.source(), nil
}

func (f *importFile) preparePostgreSQL(ctx context.Context) (*importSource, error) {
	crlf := f.text.CRLF
	var extensions []string
	for _, e := range sqlplan.Extensions {
		extensions = append(extensions, e.Name)
	}
	outline, err := sqldump.Survey(f.text, extensions...)
	if err != nil {
		return nil, importFailed(f.name, err)
	}
	if outline.Statements == 0 {
		return nil, errNothing(f.name)
	}
	if err := checkDefinitions(f.name, outline.Definitions()); err != nil {
		return nil, err
	}
	if err := f.read(); err != nil {
		return nil, err
	}
	s := f.source()
	s.outline, s.notes = outline, outline.Notes()
	if line := outline.CRLFLine; crlf && line > 0 {
		s.notes = append(s.notes, fmt.Sprintf("the file has CR LF line ends, also in strings (line %d), which are imported unchanged, as psql does", line))
	}
	return s, nil
}

// checkDefinitions returns an error with all DDL statements of a script that clusters do not support.
func checkDefinitions(name string, definitions []sqldump.Statement) error {
	var findings []string
	schema := &sqlplan.Schema{Level: feature.Newest, Relations: make(map[string]*sqlplan.Relation)}
	var path sqlplan.SearchPath
	for _, s := range definitions {
		if sqldump.SetsPath(s.Text) {
			path = path.After(s.Text)
			continue
		}
		plan, err := schema.Plan(s.Text, sqlplan.Options{Loading: true, Path: path})
		var refused *errcode.Error
		switch {
		case err == nil:
			schema = schema.After(plan)
		case errors.As(err, &refused) && (refused.Code == errcode.FeatureNotSupported || refused.Code == errcode.SyntaxError ||
			refused.Code == errcode.UndefinedObject && strings.HasPrefix(refused.Message, "type ")):
			at := s.At(refused.Position)
			findings = append(findings, fmt.Sprintf("line %d: %s, in: %s", at.Line, refused.Message, sqldump.Abbreviate(at.Text)))
		}
	}
	if len(findings) == 0 {
		return nil
	}
	return failed(fmt.Errorf("%s cannot be imported: %w", name, &sqlfsm.UnfitError{Findings: findings}), "Nothing was imported. Remove or change these statements.")
}

func errNothing(name string) error {
	return failed(fmt.Errorf("%s has no SQL statements", name), "Is it truncated, or the wrong file?")
}

// prepareSQLite runs the script in a new database, whose dump is then loaded. A script that needs tables of the cluster
// is loaded statement by statement instead.
func (f *importFile) prepareSQLite(ctx context.Context, at *admin.ImportProgress) (*importSource, error) {
	if begun, err := f.begunWith(at); err != nil || begun {
		return f.statements(err)
	}
	path, err := f.temporary("script.db")
	if err != nil {
		return nil, err
	}
	script, err := sqlscript.Run(ctx, path, f.text, f.text.CRLF, collation)
	var missing *sqlscript.MissingError
	switch {
	case errors.As(err, &missing) && at.HasTable(missing.Table):
		return f.statements(nil)
	case err != nil:
		return nil, importFailed(f.name, err)
	case script.Statements == 0:
		return nil, errNothing(f.name)
	case at.Position == 0 && slices.ContainsFunc(script.Conditional, at.HasTable):
		return f.statements(nil)
	}
	s, err := openDatabase(ctx, f, path)
	if err != nil {
		return nil, err
	}
	// The cluster may have tables that the script drops.
	s.Reader = io.MultiReader(strings.NewReader(strings.Join(append(script.Drops, ""), ";\n")), s.Reader)
	s.statements = script.Statements
	return s, nil
}

// statements returns the file itself, from its beginning.
func (f *importFile) statements(err error) (*importSource, error) {
	if err == nil {
		err = f.read()
	}
	if err != nil {
		return nil, err
	}
	return f.source(), nil
}

// begunWith reports whether an earlier run has loaded the file itself, and not a dump.
func (f *importFile) begunWith(at *admin.ImportProgress) (bool, error) {
	if at.Position == 0 {
		return false, nil
	}
	sum := sha256.New()
	_, err := io.CopyN(sum, f.text, at.Position)
	if err != nil && !errors.Is(err, io.EOF) {
		return false, importFailed(f.name, err)
	}
	if hex.EncodeToString(sum.Sum(nil)) == at.SHA256 {
		return true, nil
	}
	return false, f.read()
}

// explain adds the file's name to a member's error about a line.
func (s *importSource) explain(err error) error {
	var exit *exitcode.Error
	if !errors.As(err, &exit) || exit.Code != exitcode.Failed || !strings.HasPrefix(exit.Err.Error(), "line ") {
		return err
	}
	if s.derived {
		_, problem, _ := strings.Cut(exit.Err.Error(), ": ")
		return &exitcode.Error{Code: exit.Code, Err: fmt.Errorf("%s: %s", s.name, problem), Hint: exit.Hint}
	}
	return &exitcode.Error{Code: exit.Code, Err: fmt.Errorf("%s: %w", s.name, exit.Err), Hint: exit.Hint}
}
