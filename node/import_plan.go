package node

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/quorate/quorate/admin"
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/snapshot/sqldump"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

const (
	// importBlockRows is how many rows one statement inserts. They are its arguments, so its text is the same for all
	// blocks of a table, and each node compiles it once.
	importBlockRows = 64
	// importBlockArgs is the state machine's limit for arguments of a statement.
	importBlockArgs = 32766
)

// importPlanner makes one command of the statements of a batch. Dumps of Quorate and SQLite have SQLite's SQL, most of
// which is executed as it is. Other statements are planned like those of a client.
type importPlanner struct {
	schema    *sqlplan.Schema
	format    sqldump.Format
	path      sqlplan.SearchPath
	blockRows int
	split     int // the line of an INSERT that is planned row by row, or 0

	bound   []sqlplan.Bound
	lines   []sourceLine // for each of bound
	analyze bool         // ANALYZE is to be executed after the batch

	block importBlock
	plans map[string]*sqlplan.Plan // of blocks, by SQL
}

// sourceLine is the place in the file from which a statement comes.
type sourceLine struct {
	line  int // 0: the planner has added the statement
	rows  int
	text  string
	state bool // the statement does not change rows of the file's tables, but sqlite_sequence
}

func (o sourceLine) statement() sqldump.Statement {
	return sqldump.Statement{Text: o.text, Line: o.line}
}

func (o sourceLine) wrap(e *errcode.Error) error {
	problem := e.Message
	if e.Detail != "" {
		problem += " (" + e.Detail + ")"
	}
	return &sqldump.LineError{Line: o.line, Problem: problem + ", in: " + sqldump.Abbreviate(o.text), Hint: e.Hint}
}

// importBlock collects rows with the same columns for one statement.
type importBlock struct {
	head string // INSERT INTO t (a, b)
	args []value.Value
	from sourceLine
	rows int
}

// changed returns how many rows the file's statements have changed.
func (p *importPlanner) changed(results []value.Result) (rows int64) {
	for i, from := range p.lines {
		if from.line > 0 && !from.state && i < len(results) {
			rows += results[i].Affected
		}
	}
	return rows
}

// add adds a statement to the command.
func (p *importPlanner) add(from sourceLine, plan *sqlplan.Plan, args ...value.Value) {
	p.endBlock()
	p.bound = append(p.bound, sqlplan.Bound{Plan: plan, Args: args})
	p.lines = append(p.lines, from)
}

// verbatim returns a plan for SQLite's SQL.
func (p *importPlanner) verbatim(sql string, schema bool, types ...sqlplan.TypeChange) *sqlplan.Plan {
	return &sqlplan.Plan{Kind: sqlplan.Write, Source: sql, SQL: sql, Schema: schema, Types: types, SchemaVersion: p.schema.Version}
}

// planVerbatim plans a statement that is executed as it is in the file.
func (p *importPlanner) planVerbatim(from sourceLine, schema bool, types ...sqlplan.TypeChange) error {
	p.add(from, p.verbatim(from.text, schema, types...))
	return nil
}

// planInPublic plans a statement about the table of imports, whatever users have done with the schema public.
func planInPublic(schema *sqlplan.Schema, text string) (*sqlplan.Plan, error) {
	initial := *schema
	initial.Namespaces = nil
	return initial.Plan(text, sqlplan.Options{})
}

// enter sets the database and the search path with which a batch begins.
func (p *importPlanner) enter(batch *admin.ImportBatch) error {
	d := p.schema.Namespaces.Database(cmp.Or(batch.Database, sqlplan.FirstDatabase))
	if d == nil {
		return &sqldump.LineError{Line: batch.Line, Problem: fmt.Sprintf("database %q does not exist", batch.Database), Hint: "Create it first, with CREATE DATABASE."}
	}
	p.path = sqlplan.SearchPath{Database: d.OID}.With(cmp.Or(batch.SearchPath, sqlplan.DefaultSearchPath))
	return nil
}

// planProgress adds the statement that stores the import's progress.
func (p *importPlanner) planProgress(batch *admin.ImportBatch) error {
	if p.schema.Relations[sqldump.ProgressTable] == nil {
		plan, err := planInPublic(p.schema, createProgress)
		if err != nil {
			return err
		}
		p.add(sourceLine{}, plan)
		p.schema = p.schema.After(plan)
	}
	p.add(sourceLine{}, p.verbatim(recordProgress, false), value.String(batch.Name), value.Int(batch.Position),
		value.Int(batch.Reached.Position), value.Int(int64(batch.Reached.Line)), value.String(batch.Reached.SHA256))
	return nil
}

// plan plans one statement of the file.
func (p *importPlanner) plan(s *sqldump.Statement) error {
	from := sourceLine{line: s.Line, rows: 1, text: s.Text}
	if s.Line == p.split {
		if rows := sqldump.SplitInsert(*s, p.format); rows != nil {
			return p.planEach(rows)
		}
	}
	if p.format == sqldump.PostgreSQL {
		return p.planSession(from)
	}
	kind, why := sqldump.Classify(s.Text)
	switch kind {
	case sqldump.Skip:
	case sqldump.Refuse:
		why.Line = s.Line
		return why
	case sqldump.Analyze:
		p.analyze = true
	case sqldump.Types:
		return p.planTypes(from)
	case sqldump.Comments:
		return p.planComments(from)
	case sqldump.Registry:
		return p.planRegistry(from)
	case sqldump.Sequences:
		return p.planSequences(from)
	case sqldump.Sequence:
		return p.planSequence(from)
	case sqldump.Define:
		return p.planVerbatim(from, true, droppedTypes(s.Text)...)
	default:
		return p.planRows(from)
	}
	return nil
}

func (p *importPlanner) planEach(statements []sqldump.Statement) error {
	for i := range statements {
		if err := p.plan(&statements[i]); err != nil {
			return err
		}
	}
	return nil
}

// planRows plans a statement that changes rows.
func (p *importPlanner) planRows(from sourceLine) error {
	if p.format != sqldump.Quorate && p.mustConvert(sqldump.ChangedTable(from.text)) {
		return p.planSession(from)
	}
	insert, ok := sqldump.ParseInsert(from.text)
	if !ok {
		return p.planVerbatim(from, false)
	}
	head := insertHead(insert)
	for i := range insert.Rows() {
		row := insert.Values[i*insert.Width : (i+1)*insert.Width]
		if p.block.head != head || p.block.rows == p.blockRows || len(p.block.args)+len(row) > importBlockArgs {
			p.endBlock()
			p.block.head, p.block.from = head, sourceLine{line: from.line + insert.Lines[i], text: from.text}
			if p.blockRows == 1 {
				p.block.from.text = head + " VALUES " + string(sqldump.AppendRow(nil, row))
			}
		}
		p.block.args = append(p.block.args, row...)
		p.block.rows++
	}
	return nil
}

// droppedTypes returns the changes to the type table for a DROP statement.
func droppedTypes(text string) []sqlplan.TypeChange {
	if name := sqldump.ChangedTable(text); name != "" {
		return []sqlplan.TypeChange{{Op: sqlplan.DropRelation, Relation: name}}
	}
	return nil
}

// mustConvert reports whether a table has columns whose values are stored in a canonical form, such as dates. In a file
// of SQLite they may have another form. For the other types, the table's constraints refuse wrong values.
func (p *importPlanner) mustConvert(table string) bool {
	relation := p.schema.Relations[sqlplan.FoldName(table)]
	if relation == nil {
		return false
	}
	for _, c := range relation.Columns {
		switch c.Type.OID {
		case 0, pgtype.Bool, pgtype.Int2, pgtype.Int4, pgtype.Int8, pgtype.OID, pgtype.Float8, pgtype.Text, pgtype.Varchar, pgtype.Bytea:
		default:
			return true
		}
	}
	return false
}

func insertHead(insert *sqldump.Insert) string {
	head := "INSERT INTO " + quoteIdentifier(insert.Table)
	if insert.Columns == nil {
		return head
	}
	quoted := make([]string, len(insert.Columns))
	for i, c := range insert.Columns {
		quoted[i] = quoteIdentifier(c)
	}
	return head + " (" + strings.Join(quoted, ", ") + ")"
}

func quoteIdentifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// endBlock adds a statement for the collected rows.
func (p *importPlanner) endBlock() {
	b := p.block
	if b.rows == 0 {
		return
	}
	p.block = importBlock{}
	sql := b.sql()
	plan := p.plans[sql]
	if plan == nil {
		if p.plans == nil {
			p.plans = make(map[string]*sqlplan.Plan)
		}
		plan = p.verbatim(sql, false)
		p.plans[sql] = plan
	}
	b.from.rows = b.rows
	p.bound = append(p.bound, sqlplan.Bound{Plan: plan, Args: b.args})
	p.lines = append(p.lines, b.from)
}

func (b *importBlock) sql() string {
	width := len(b.args) / b.rows
	var sql strings.Builder
	sql.WriteString(b.head)
	for i := range b.args {
		switch {
		case i == 0:
			sql.WriteString(" VALUES (?")
		case i%width == 0:
			sql.WriteString("), (?")
		default:
			sql.WriteString(", ?")
		}
	}
	sql.WriteByte(')')
	return sql.String()
}

// noDefinition is DDL without effect, for plans that only change the type table.
const noDefinition = `DROP VIEW IF EXISTS "quorate import"`

// planTypes plans an INSERT into the type table.
func (p *importPlanner) planTypes(from sourceLine) error {
	insert, ok := sqldump.ParseInsert(from.text)
	if !ok || insert.Width != 4 {
		return &sqldump.LineError{Line: from.line, Problem: "not an INSERT of rows into the type table: " + sqldump.Abbreviate(from.text)}
	}
	var types []sqlplan.TypeChange
	for i := range insert.Rows() {
		row := insert.Values[i*4 : i*4+4]
		line := from.line + insert.Lines[i]
		change := sqlplan.TypeChange{Op: sqlplan.SetType, Relation: row[0].Text(), Column: row[1].Text()}
		oid, ok := p.schema.Types.StoredType(row[2].Text())
		if !ok {
			return &sqldump.LineError{Line: line, Problem: fmt.Sprintf("there is no type %q", row[2].Text()), Hint: "Was the dump made by a newer version of quorate?"}
		}
		change.Type = pgtype.Type{OID: oid, Mod: int32(row[3].Int())}
		if err := p.checkType(line, &change); err != nil {
			return err
		}
		types = append(types, change)
	}
	p.add(from, p.verbatim(noDefinition, true, types...))
	return nil
}

// planComments plans an INSERT into the table of comments.
func (p *importPlanner) planComments(from sourceLine) error {
	if p.schema.Level < feature.ClockReset {
		return &sqldump.LineError{Line: from.line, Problem: "comments cannot be imported yet: not all members of the cluster support them",
			Hint: "Finish the rolling upgrade; quorate status says which members hold it back."}
	}
	insert, ok := sqldump.ParseInsert(from.text)
	if !ok || insert.Width != 4 {
		return &sqldump.LineError{Line: from.line, Problem: "not an INSERT of rows into the table of comments: " + sqldump.Abbreviate(from.text)}
	}
	var changes []sqlplan.TypeChange
	for i := range insert.Rows() {
		row := insert.Values[i*4 : i*4+4]
		op := sqlplan.CommentOn(row[1].Text())
		if op == 0 {
			return &sqldump.LineError{Line: from.line + insert.Lines[i], Problem: fmt.Sprintf("there are no comments on a %q", row[1].Text()), Hint: "Was the dump made by a newer version of quorate?"}
		}
		changes = append(changes, sqlplan.TypeChange{Op: op, Relation: row[0].Text(), Column: row[2].Text(), NewName: row[3].Text()})
	}
	p.add(from, p.verbatim(noDefinition, true, changes...))
	return nil
}

// needsLevel reports whether a statement of an import may need feature.ClockReset.
func needsLevel(s *sqldump.Statement, format sqldump.Format) bool {
	if format != sqldump.PostgreSQL {
		kind, _ := sqldump.Classify(s.Text)
		return kind == sqldump.Comments || kind == sqldump.Sequences || kind == sqldump.Registry
	}
	scanner := sqltext.Scanner{SQL: s.Text}
	return sqltext.IsOneOf(scanner.Next(), "COMMENT", "CREATE", "ALTER", "DROP")
}

// checkType refuses to change the type of an existing column.
func (p *importPlanner) checkType(line int, change *sqlplan.TypeChange) error {
	relation := p.schema.Relations[sqlplan.FoldName(change.Relation)]
	if relation == nil {
		return nil
	}
	for _, c := range relation.Columns {
		if strings.EqualFold(c.Name, change.Column) && relation.Kind == sqlplan.Table && c.Type.OID != 0 && c.Type != change.Type {
			return &sqldump.LineError{Line: line, Problem: fmt.Sprintf("column %s of table %s exists with another type", change.Column, change.Relation)}
		}
	}
	return nil
}

// planSequence plans an INSERT into sqlite_sequence. The row of a table exists already if rows were inserted into the
// table before. That is so in SQLite's dumps, but not in Quorate's.
func (p *importPlanner) planSequence(from sourceLine) error {
	insert, ok := sqldump.ParseInsert(from.text)
	if !ok {
		return &sqldump.LineError{Line: from.line, Problem: "not an INSERT of rows into sqlite_sequence: " + sqldump.Abbreviate(from.text)}
	}
	name, seq := 0, 1
	for i, c := range insert.Columns {
		switch strings.ToLower(c) {
		case "name":
			name = i
		case "seq":
			seq = i
		}
	}
	if seq >= insert.Width {
		return &sqldump.LineError{Line: from.line, Problem: "not an INSERT of rows into sqlite_sequence: " + sqldump.Abbreviate(from.text)}
	}
	for i := range insert.Rows() {
		row := insert.Values[i*insert.Width : (i+1)*insert.Width]
		at := sourceLine{line: from.line + insert.Lines[i], rows: 1, text: from.text, state: true}
		if row[seq].Kind() == value.Integer && row[seq].Int() == math.MaxInt64 {
			return &sqldump.LineError{Line: at.line, Problem: fmt.Sprintf("AUTOINCREMENT of table %s has reached the highest number", row[name].Text()), Hint: "No row could be added. Use a lower number in the file."}
		}
		p.add(at, p.verbatim(`UPDATE main.sqlite_sequence SET seq = max(seq, ?2) WHERE name = ?1`, false), row[name], row[seq])
		p.add(at, p.verbatim(`INSERT INTO main.sqlite_sequence (name, seq) SELECT ?1, ?2 WHERE NOT EXISTS (SELECT 1 FROM main.sqlite_sequence WHERE name = ?1)`, false), row[name], row[seq])
	}
	return nil
}

// planSession plans a statement like one of a client. It skips those that affect only a session.
func (p *importPlanner) planSession(from sourceLine) error {
	if sqldump.SetsPath(from.text) {
		p.path = p.path.After(from.text)
	}
	if sqldump.SessionOnly(from.text) {
		return nil
	}
	if err := sqldump.CheckCommand(from.statement()); err != nil {
		return err
	}
	plan, err := p.schema.Plan(from.text, sqlplan.Options{Loading: true, Path: p.path})
	var refused *errcode.Error
	if errors.As(err, &refused) {
		at := from.statement().At(refused.Position)
		return sourceLine{line: at.Line, text: at.Text}.wrap(refused)
	}
	if err != nil {
		return err
	}
	switch {
	case plan.Kind == sqlplan.Transaction && plan.Tag == "ROLLBACK":
		return &sqldump.LineError{Line: from.line, Problem: "ROLLBACK: the file takes back what it has written"}
	case plan.Tag == "ANALYZE", plan.Tag == "VACUUM":
		p.analyze = p.analyze || strings.HasPrefix(plan.SQL, "ANALYZE")
		return nil
	case plan.Interpreted != nil:
		return &sqldump.LineError{Line: from.line, Problem: "an import cannot execute functions or fire their triggers: " + sqldump.Abbreviate(from.text),
			Hint: "Run the file with psql -f."}
	case plan.Kind != sqlplan.Write:
		return nil
	case len(plan.Params) > 0:
		return &sqldump.LineError{Line: from.line, Problem: "there is no value for $1, in: " + sqldump.Abbreviate(from.text)}
	}
	args := make([]value.Value, len(plan.Session))
	for i, v := range plan.Session {
		switch v {
		case sqlplan.CurrentUser, sqlplan.ApplicationName:
			args[i] = value.String("quorate")
		case sqlplan.TimeZone:
			args[i] = value.String("UTC")
		default:
			return &sqldump.LineError{Line: from.line, Problem: "a statement that depends on the session cannot be imported: " + sqldump.Abbreviate(from.text)}
		}
	}
	p.add(from, plan, args...)
	p.schema = p.schema.After(plan)
	return nil
}
