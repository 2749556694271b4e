package sqlfsm

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// Contents describes a Quorate database.
type Contents struct {
	Index, Term   uint64    // of the last applied entry
	Clock         time.Time // of the last command
	SchemaVersion uint64
	Digest        EffectsDigest // of the effects of all entries
	Format        int
	Tables        []TableRows // users' tables, by name
	// Dangling are rows whose foreign keys refer to missing rows. Only Examine with verify looks for them.
	Dangling []string
}

// TableRows is the number of rows of a table.
type TableRows struct {
	Name string
	Rows int64
}

// DamagedError lists the damage that was found in a database.
type DamagedError struct{ Findings []string }

// Error shows the first findings: one missing page causes many.
func (e *DamagedError) Error() string {
	shown := e.Findings[:min(len(e.Findings), 5)]
	text := strings.Join(shown, "; ")
	if more := len(e.Findings) - len(shown); more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	return text
}

// Examine reads a Quorate database that nothing else has open, such as a snapshot. It writes no file. With verify it also
// checks the whole database: by SQLite's integrity_check and foreign_key_check, and in the internal tables. Damage is
// returned as a *DamagedError.
func Examine(ctx context.Context, path string, verify bool) (*Contents, error) {
	c, err := openImmutable(ctx, path)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var application, version int64
	err = c.query("SELECT a.application_id, u.user_version FROM pragma_application_id a, pragma_user_version u", func(row []value.Value) {
		application, version = row[0].Int(), row[1].Int()
	})
	switch {
	case err != nil:
		return nil, examineError(ctx, path, err)
	case application != applicationID:
		return nil, fmt.Errorf("sqlfsm: %s is not a Quorate database", path)
	}
	level, err := levelOf(version)
	if err != nil {
		return nil, fmt.Errorf("sqlfsm: the database %s cannot be read: %w", path, err)
	}
	if verify && level >= feature.ClockReset { // columns, indexes and CHECKs need the types
		c.schema = newSchemaTable(nil, nil)
		if err := c.loadUserTypes(c.schema); err != nil {
			return nil, examineError(ctx, path, err)
		}
	}
	if verify {
		if err := errors.Join(c.checkIntegrity(), c.checkOwnTables(level)); err != nil {
			return nil, examineError(ctx, path, err)
		}
	}
	contents, err := c.contents()
	if err == nil && verify {
		contents.Dangling, err = c.dangling()
	}
	if err != nil {
		return nil, examineError(ctx, path, err)
	}
	contents.Format = int(version)
	return contents, nil
}

// openImmutable opens a file that nothing changes. ctx cancels its queries.
func openImmutable(ctx context.Context, path string) (*connection, error) {
	c, err := openConnection(path, sqlite.Immutable, 8<<20, 1)
	if err != nil {
		return nil, err
	}
	c.db.SetProgress(cancelSteps, func() bool { return ctx.Err() != nil })
	return c, nil
}

// examineError returns the error of a failed examination. Damage that SQLite reports becomes a *DamagedError.
func examineError(ctx context.Context, path string, err error) error {
	var e *sqlite.Error
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.As(err, &e) && (e.Code.Primary() == sqlite.Corrupt || e.Code.Primary() == sqlite.NotADB):
		return &DamagedError{[]string{e.Message}}
	}
	var damaged *DamagedError
	if errors.As(err, &damaged) {
		return damaged
	}
	return fmt.Errorf("sqlfsm: examine %s: %w", path, err)
}

// findingsMax bounds the findings of one kind.
const findingsMax = 100

// checkIntegrity checks all pages and indexes.
func (c *connection) checkIntegrity() error {
	var findings []string
	err := c.query(fmt.Sprintf("PRAGMA main.integrity_check(%d)", findingsMax), func(row []value.Value) {
		if text := row[0].Text(); text != "ok" {
			findings = append(findings, text)
		}
	})
	if err == nil && len(findings) > 0 {
		err = &DamagedError{findings}
	}
	return err
}

// Dangling returns the rows whose foreign keys refer to missing rows, in a database that nothing else has open.
func Dangling(ctx context.Context, path string) ([]string, error) {
	c, err := openImmutable(ctx, path)
	if err != nil {
		return nil, err
	}
	defer c.close()
	findings, err := c.dangling()
	if err != nil {
		return nil, examineError(ctx, path, err)
	}
	return findings, nil
}

// dangling returns the rows whose foreign keys refer to missing rows.
func (c *connection) dangling() (findings []string, err error) {
	err = c.query(fmt.Sprintf(sqlplan.DanglingRows+" LIMIT %d", findingsMax), func(row []value.Value) {
		which := "a row"
		if row[1].Kind() == value.Integer {
			which = fmt.Sprintf("row %d", row[1].Int())
		}
		findings = append(findings, fmt.Sprintf("%s of table %s refers to a row of %s that is not there", which, row[0].Text(), row[2].Text()))
	})
	return findings, err
}

// checkOwnTables checks that the internal tables exist and match the database.
func (c *connection) checkOwnTables(level feature.Level) error {
	var findings []string
	found := func(format string, args ...any) { findings = append(findings, fmt.Sprintf(format, args...)) }
	own, err := c.countOwn()
	if err != nil {
		return err
	}
	if own != ownObjects(level) {
		return &DamagedError{[]string{"its internal tables are not those that this program creates"}}
	}
	rows := 0
	err = c.query("SELECT applied_index, applied_term FROM main._quorate_meta", func(row []value.Value) {
		rows++
		if row[0].Int() < 0 || row[1].Int() < 0 {
			found("its position is entry %d of term %d", row[0].Int(), row[1].Int())
		}
	})
	if err == nil && rows != 1 {
		found("%d rows with its position instead of 1", rows)
	}
	if err == nil {
		err = c.query(`SELECT relation, "column" FROM main._quorate_types t WHERE NOT EXISTS
			(SELECT 1 FROM pragma_table_xinfo(t.relation, 'main') x WHERE x.name = t."column" COLLATE NOCASE)`, func(row []value.Value) {
			found("a type is stored for column %s of %s, which does not exist", row[1].Text(), row[0].Text())
		})
	}
	if err == nil && level >= feature.ClockReset {
		err = c.query(`WITH stored AS (SELECT type, name FROM main._quorate_objects WHERE type <> '`+nextType+`')
			SELECT * FROM (SELECT type, name FROM main.sqlite_schema EXCEPT SELECT * FROM stored)
			UNION ALL SELECT * FROM (SELECT * FROM stored EXCEPT SELECT type, name FROM main.sqlite_schema)`, func(row []value.Value) {
			found("only one of the schema and the table of object ids has the %s %s", row[0].Text(), row[1].Text())
		})
	}
	if err == nil {
		_, err = c.readSchema()
	}
	if err == nil && len(findings) > 0 {
		err = &DamagedError{findings}
	}
	return err
}

// countOwn returns the number of schema objects with reserved names.
func (c *connection) countOwn() (n int, err error) {
	err = c.query(`SELECT count(*) FROM main.sqlite_schema WHERE lower(substr(name, 1, 9)) = '`+reservedPrefix+`'`,
		func(row []value.Value) { n = int(row[0].Int()) })
	return n, err
}

// contents reads the position of the database and counts its rows.
func (c *connection) contents() (*Contents, error) {
	contents := &Contents{}
	err := c.query("SELECT applied_index, applied_term, clock, schema_version, digest FROM main._quorate_meta", func(row []value.Value) {
		contents.Index, contents.Term = uint64(row[0].Int()), uint64(row[1].Int())
		contents.Clock, contents.SchemaVersion = time.UnixMicro(row[2].Int()).UTC(), uint64(row[3].Int())
		copy(contents.Digest[:], row[4].Bytes())
	})
	if err != nil {
		return nil, err
	}
	contents.Tables, err = c.countRows()
	return contents, err
}

// countRows counts the rows of the users' tables, without the internal tables of virtual ones.
func (c *connection) countRows() ([]TableRows, error) {
	var tables []TableRows
	err := c.query(`SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'virtual') ORDER BY name`, func(row []value.Value) {
		name := row[0].Text()
		if lower := strings.ToLower(name); !strings.HasPrefix(lower, reservedPrefix) && !strings.HasPrefix(lower, "sqlite_") {
			tables = append(tables, TableRows{Name: name})
		}
	})
	for i := range tables {
		if err == nil {
			err = c.query("SELECT count(*) FROM main."+quoteName(tables[i].Name), func(row []value.Value) { tables[i].Rows = row[0].Int() })
		}
	}
	return tables, err
}
