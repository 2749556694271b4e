package sqlfsm

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// createUserTypes creates the table of types that users have defined. The text must not change: see createScript.
const createUserTypes = `
CREATE TABLE main._quorate_user_types (
  number INTEGER PRIMARY KEY, -- makes pg_type.oid
  key TEXT NOT NULL, -- by which _quorate_types and definitions name the type; '' for the next number
  definition TEXT NOT NULL
) STRICT;
`

// loadUserTypes adds the user-defined types to a table that was read from the file.
func (c *connection) loadUserTypes(t *schemaTable) error {
	var types sqlplan.UserTypes
	var broken error
	err := c.query("SELECT number, key, definition FROM main._quorate_user_types ORDER BY number", func(row []value.Value) {
		if row[1].Text() == "" {
			types.Next = row[0].Int()
			return
		}
		made, err := sqlplan.ReadUserType(row[2].Text())
		if err != nil {
			broken = fmt.Errorf("the type %s: %w", row[1].Text(), err)
			return
		}
		types.List = append(types.List, made)
	})
	if types.Next > 0 {
		t.types = &types
	}
	if err == nil {
		err = broken
	}
	return err
}

// changeUserType applies a change to the user-defined types.
func (x *executor) changeUserType(t *sqlplan.TypeChange) error {
	if x.writer.schema.nextID == 0 {
		return fmt.Errorf("%w: type change %d below its feature level", errMalformed, t.Op)
	}
	table := *x.writer.schema
	before := table.types
	if t.Op == sqlplan.DropType {
		dropped := before.Keyed(t.Relation)
		if dropped == nil {
			return errcode.Newf(errcode.UndefinedObject, "type \"%s\" does not exist", t.Relation)
		}
		table.types = before.Without(dropped)
		x.writer.schema = &table
		return cmp.Or(x.writer.query("DELETE FROM main._quorate_user_types WHERE number = ?1", nil, value.Int(dropped.Number)),
			x.storeComment(&sqlplan.TypeChange{Op: sqlplan.CommentOnType}, value.String(""), value.String(dropped.Key)))
	}
	made, err := sqlplan.ReadUserType(t.NewName)
	if err != nil {
		return fmt.Errorf("%w: a type: %w", errMalformed, err)
	}
	if other := before.Named(made.Name); other != nil && other.Number != made.Number {
		return errcode.Newf(errcode.DuplicateObject, "type \"%s\" already exists", made.Name)
	}
	table.types = before.With(made)
	x.writer.schema = &table
	err = x.writer.query("DELETE FROM main._quorate_user_types WHERE number = ?1 OR key = ''", nil, value.Int(made.Number))
	if err == nil {
		err = x.writer.query("INSERT INTO main._quorate_user_types VALUES (?1, ?2, ?3), (?4, '', '')", nil,
			value.Int(made.Number), value.String(made.Key), value.String(made.Definition()), value.Int(table.types.Next))
	}
	return err
}

var _ pgfunc.TypeContext = (*connection)(nil)

func (c *connection) userTypes() *sqlplan.UserTypes {
	if c.schema == nil {
		return nil
	}
	return c.schema.types
}

// Labels implements pgfunc.EnumContext.
func (c *connection) Labels(key string) *pgtype.Labels {
	if t := c.userTypes().Keyed(key); t != nil {
		return t.Enum()
	}
	return nil
}

// EnumLabels implements pgfunc.TypeContext.
func (c *connection) EnumLabels(oid uint32) *pgtype.Labels {
	if t := c.userTypes().Of(oid); t != nil {
		return t.Enum()
	}
	return nil
}

func (c *connection) compareRows(a, b []byte) int {
	if bytes.Equal(a, b) {
		return 0
	}
	key := func(row []byte) []byte {
		return pgtype.AppendKey(nil, pgtype.Record, value.TextBytes(row), c.EnumLabels)
	}
	return bytes.Compare(key(a), key(b))
}

// collation finds the collations of types.
func (c *connection) collation(name string) func(a, b []byte) int {
	if name == pgfunc.RowCollation {
		return c.compareRows
	}
	key, isEnum := pgfunc.EnumOf(name)
	if !isEnum {
		return pgfunc.Collation(name)
	}
	var types *sqlplan.UserTypes // the labels may change
	var labels *pgtype.Labels
	return func(a, b []byte) int {
		if c.schema.types != types || labels == nil {
			if types, labels = c.schema.types, c.Labels(key); labels == nil {
				labels = pgtype.NewLabels(key, nil)
			}
		}
		return labels.Compare(a, b)
	}
}
