package sqlfsm

import (
	"fmt"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm/catalog"
	"github.com/quorate/quorate/sqlplan"
)

// createComments creates the table of what COMMENT ON says. The text must not change: see createScript.
const createComments = `
CREATE TABLE main._quorate_comments (
  relation TEXT NOT NULL COLLATE NOCASE, -- '' for 'schema', 'database' and 'type'
  type TEXT NOT NULL, -- 'relation', or the part that is described: 'column', 'constraint', 'index' of a constraint, 'trigger'
  name TEXT NOT NULL, -- of the part
  comment TEXT NOT NULL,
  PRIMARY KEY (relation, type, name)
) STRICT, WITHOUT ROWID;
`

// changeComment applies a change to the table of comments.
func (x *executor) changeComment(t *sqlplan.TypeChange) error {
	if x.writer.schema.nextID == 0 {
		return fmt.Errorf("%w: type change %d below its feature level", errMalformed, t.Op)
	}
	relation, part := value.String(t.Relation), value.String(t.Column)
	if t.Op == sqlplan.CopyComments {
		return x.writer.query("INSERT OR REPLACE INTO main._quorate_comments SELECT ?1, type, name, comment FROM main._quorate_comments WHERE relation = ?2 AND type = 'column'", nil,
			relation, value.String(t.NewName))
	}
	if t.Op == sqlplan.RenameConstraint {
		return x.writer.query("UPDATE OR REPLACE main._quorate_comments SET name = ?3 WHERE relation = ?1 AND type IN ('constraint', 'index') AND name = ?2", nil,
			relation, part, value.String(t.NewName))
	}
	if t.Op == sqlplan.CommentOnSchema || t.Op == sqlplan.CommentOnDatabase || t.Op == sqlplan.CommentOnType {
		return x.storeComment(t, relation, part)
	}
	if t.Op == sqlplan.CommentOnRelation && x.sequences.Named(sqlplan.FoldName(t.Relation)) {
		return x.storeComment(t, relation, part)
	}
	described := namespaced{key: sqlplan.FoldName(t.Relation)}
	if t.Op == sqlplan.CommentOnTrigger {
		described = namespaced{trigger: true, key: sqlplan.FoldName(t.Column)}
	}
	for _, o := range x.writer.schema.objects {
		if o.namespaced() != described || o.tableKey != sqlplan.FoldName(t.Relation) && o.kind != indexObject {
			continue
		}
		if o.isTrigger() {
			part = value.String(o.name)
		}
		return x.storeComment(t, relation, part)
	}
	if described.trigger {
		return errcode.Newf(errcode.UndefinedObject, "trigger \"%s\" for table \"%s\" does not exist", t.Column, t.Relation)
	}
	return errcode.Newf(errcode.UndefinedTable, "relation \"%s\" does not exist", t.Relation)
}

// storeComment stores a comment, or removes it.
func (x *executor) storeComment(t *sqlplan.TypeChange, relation, part value.Value) error {
	typ := value.String(t.Op.CommentType())
	if t.NewName == "" {
		return x.writer.query("DELETE FROM main._quorate_comments WHERE relation = ?1 AND type = ?2 AND name = ?3", nil, relation, typ, part)
	}
	return x.writer.query("INSERT OR REPLACE INTO main._quorate_comments VALUES (?1, ?2, ?3, ?4)", nil, relation, typ, part, value.String(t.NewName))
}

// moveComments renames what is described.
func (c *connection) moveComments(from, to *object) error {
	return c.query("UPDATE OR REPLACE main._quorate_comments SET relation = ?2 WHERE relation = ?1", nil, value.String(from.name), value.String(to.name))
}

// dropComments removes the comments on an object.
func (c *connection) dropComments(o *object) error {
	if o.isTrigger() {
		return c.query("DELETE FROM main._quorate_comments WHERE relation = ?1 AND type = 'trigger' AND name = ?2", nil, value.String(o.table), value.String(o.name))
	}
	return c.query("DELETE FROM main._quorate_comments WHERE relation = ?1", nil, value.String(o.name))
}

// describeColumn makes the comment on a column that of the column called name. If that is empty, it removes the comment.
func (x *executor) describeColumn(relation, column, name value.Value) error {
	if x.writer.schema.nextID == 0 {
		return nil
	}
	if name.Text() == "" {
		return x.writer.query("DELETE FROM main._quorate_comments WHERE relation = ?1 AND type = 'column' AND name = ?2", nil, relation, column)
	}
	return x.writer.query("UPDATE OR REPLACE main._quorate_comments SET name = ?3 WHERE relation = ?1 AND type = 'column' AND name = ?2", nil, relation, column, name)
}

// comments returns all comments in a version of the schema. It returns ErrSchemaChanged if the reader sees another.
func (r *reader) comments(schema *sqlplan.Schema) (list []catalog.Comment, err error) {
	if schema.Level < feature.ClockReset {
		return nil, nil
	}
	changed := false
	err = r.query(`SELECT m.schema_version, c.relation, c.type, c.name, c.comment FROM main._quorate_meta m LEFT JOIN main._quorate_comments c`, func(row []value.Value) {
		changed = uint64(row[0].Int()) != schema.Version
		if !row[1].IsNull() {
			list = append(list, catalog.Comment{Relation: row[1].Text(), Type: row[2].Text(), Name: row[3].Text(), Text: row[4].Text()})
		}
	})
	if err == nil && changed {
		err = ErrSchemaChanged
	}
	return list, err
}
