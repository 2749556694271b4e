package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// comment is COMMENT ON.
type comment struct {
	pos      int
	kind     string    // TABLE, VIEW, INDEX, SEQUENCE, COLUMN, CONSTRAINT, TRIGGER, SCHEMA, DATABASE, TYPE, DOMAIN
	relation *tableRef // the described relation, or that of the column, constraint or trigger; nil for others
	part     nameAt
	typ      *tableRef // TYPE
	text     string    // "" removes the comment, as in PostgreSQL
}

func (*comment) statement() {}

func (p *parser) comment() statement {
	s := &comment{pos: p.tok.pos}
	p.expect("comment", "on")
	if p.accept("extension") {
		x := &extension{tag: "COMMENT", names: []nameAt{p.nameAt()}}
		p.expect("is")
		p.settingItem()
		return x
	}
	s.kind = strings.ToUpper(p.tok.text)
	pos := p.tok.pos
	switch s.kind {
	case "TABLE", "VIEW", "INDEX", "SEQUENCE":
		p.advance()
		s.relation = p.tableName()
	case "MATERIALIZED":
		p.expect("materialized", "view")
		s.kind, s.relation = materializedView, p.tableName()
	case "COLUMN":
		p.advance()
		names := []nameAt{p.nameAt()}
		for p.acceptOp(".") {
			names = append(names, p.nameAt())
		}
		n := len(names)
		if n < 2 || n > 3 {
			p.stop(p.fail(names[0].pos, errcode.SyntaxError, "column name must be qualified"))
			break
		}
		s.relation, s.part = &tableRef{pos: names[0].pos, name: names[n-2].name, written: true}, names[n-1]
		if n == 3 {
			s.relation.schema = names[0].name
		}
	case "CONSTRAINT", "TRIGGER":
		p.advance()
		s.part = p.nameAt()
		p.expect("on")
		if p.is("domain") && !p.peek().is("is") && !p.peek().isOp(".") {
			p.unsupported(pos, "a comment on a constraint of a domain").WithHint("Use COMMENT ON DOMAIN.")
		}
		s.relation = p.tableName()
	case "SCHEMA", "DATABASE":
		p.advance()
		s.part = p.nameAt()
	case "TYPE", "DOMAIN":
		p.advance()
		s.typ = p.tableName()
	default:
		if p.tok.kind == tokWord {
			p.unsupported(pos, "COMMENT ON %s", s.kind).
				WithHint("Tables, views, indexes, sequences, columns, constraints, triggers, functions, types, the schema and the database can have comments.")
		}
	}
	p.expect("is")
	if !p.accept("null") {
		if p.tok.kind != tokString {
			p.unexpected()
		}
		s.text = p.tok.text
		p.advance()
	}
	return s
}

// comment plans COMMENT ON. Nothing is left to do for SQLite: the state machine stores the comment.
func (r *resolver) comment(s *comment) *Plan {
	if !r.allKnow(s.pos, "COMMENT ON") {
		return &Plan{}
	}
	if t := r.routineTrigger(s.relation, s.part.name); t != nil && s.kind == "TRIGGER" {
		described := *t
		described.Comment = s.text
		return r.defineTriggers("COMMENT", described)
	}
	change := TypeChange{NewName: s.text}
	if s.typ != nil {
		if t := r.userType(s.typ); t != nil {
			change.Op, change.Column = CommentOnType, t.Key
		}
	} else if s.relation == nil {
		change.Op, change.Column = r.describedWhole(s)
	} else if t := r.schema.Types.Named(r.schema.path.findType(r.schema.Types, s.relation.schema, s.relation.name)); s.kind == "COLUMN" && t != nil && r.locate(s.relation) == nil {
		r.unsupported(s.pos, "a comment on a field of a type").WithHint("Use COMMENT ON TYPE.")
	} else if s.kind == "INDEX" {
		change.Op, change.Relation, change.Column = r.describedIndex(s.relation)
	} else if rel := r.relation(s.relation); rel != nil {
		if systemName(rel.Name) {
			r.fail(s.relation.pos, errcode.InsufficientPrivilege, "permission denied for table %s", rel.Name)
			return &Plan{}
		}
		change.Relation = rel.Name
		change.Op, change.Column = r.described(s, rel)
	}
	if r.err != nil {
		return &Plan{}
	}
	plan := r.schemaPlan("COMMENT", func(p *printer) { p.w(noDefinition) })
	plan.Types = []TypeChange{change}
	return plan
}

// noDefinition is DDL without effect: nothing can have this name.
const noDefinition = `DROP VIEW IF EXISTS "_quorate_comment"`

// describedWhole finds a schema or database.
func (r *resolver) describedWhole(s *comment) (op TypeOp, key string) {
	op, find := CommentOnSchema, r.userSchema
	if s.kind == "DATABASE" {
		op, find = CommentOnDatabase, r.database
	}
	if n := find(s.part); n != nil {
		key = n.Key
	}
	return op, key
}

// described finds what is described of a table or view.
func (r *resolver) described(s *comment, rel *Relation) (op TypeOp, name string) {
	switch s.kind {
	case "COLUMN":
		if i := rel.column(s.part.name); i >= 0 && !rel.Columns[i].Hidden {
			return CommentOnColumn, rel.Columns[i].Name
		}
		r.fail(s.part.pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", s.part.name, rel.Name)
	case "CONSTRAINT":
		for _, name := range ConstraintNames(rel.Name, rel.constraints) {
			if sameName(name, s.part.name) {
				return CommentOnConstraint, name
			}
		}
		r.fail(s.part.pos, errcode.UndefinedObject, "constraint \"%s\" for table \"%s\" does not exist", s.part.name, rel.Name)
	case "TRIGGER":
		return CommentOnTrigger, beside(rel.Name, s.part.name) // Schema has no triggers: the state machine checks that it exists
	default:
		r.mustBe(s.relation.pos, rel, s.kind)
	}
	return CommentOnRelation, ""
}

// describedIndex finds an index that was created, or that of a constraint.
func (r *resolver) describedIndex(t *tableRef) (op TypeOp, relation, name string) {
	rel := r.locate(t)
	table, key := r.schema.keyOf(t.name)
	switch {
	case rel == nil && table == nil, systemName(t.name):
		r.fail(t.pos, errcode.UndefinedTable, "relation \"%s\" does not exist", t.name)
	case rel == nil:
		return CommentOnIndex, table.Name, key
	case rel.Kind != Index:
		r.fail(t.pos, errcode.WrongObjectType, "\"%s\" is not an index", rel.Name)
	default:
		return CommentOnRelation, rel.Name, ""
	}
	return 0, "", ""
}
