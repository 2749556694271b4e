package sqlplan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

type (
	createSchema struct {
		name        nameAt // "" for that of the user
		ifNotExists bool
		elements    []statement
	}
	// alterSchema is ALTER SCHEMA … RENAME TO. Without to it has no effect.
	alterSchema struct{ name, to nameAt }
	dropSchemas struct {
		names             []nameAt
		ifExists, cascade bool
	}
)

func (*createSchema) statement() {}
func (*alterSchema) statement()  {}
func (*dropSchemas) statement()  {}

// schemaStatement is DDL that plans itself.
type schemaStatement interface{ plan(r *resolver) *Plan }

// dropBehavior reads [CASCADE | RESTRICT], and reports whether it is CASCADE.
func (p *parser) dropBehavior() bool { return !p.accept("restrict") && p.accept("cascade") }

// renameOrOwner reads RENAME TO, and returns the name, or OWNER TO.
func (p *parser) renameOrOwner() nameAt {
	if p.accept2("owner", "to") {
		p.label()
		return nameAt{}
	}
	p.expect("rename", "to")
	return p.nameAt()
}

func (p *parser) createSchema() statement {
	s := &createSchema{ifNotExists: p.ifNotExists()}
	if !p.is("authorization") {
		s.name = p.nameAt()
	}
	if p.accept("authorization") && !p.accept("current_user") && !p.accept("session_user") && !p.accept("current_role") {
		s.name = cmp.Or(s.name, p.nameAt())
	}
	for p.is("create") {
		pos := p.tok.pos
		if s.ifNotExists {
			p.stop(p.fail(pos, errcode.FeatureNotSupported, "CREATE SCHEMA IF NOT EXISTS cannot include schema elements"))
		}
		element := p.create()
		if t, _ := schemaElement(element); t == nil {
			p.unsupported(pos, "this statement within CREATE SCHEMA").WithHint("Send it afterwards.")
		}
		s.elements = append(s.elements, element)
	}
	return s
}

// schemaElement returns the name that puts a part of CREATE SCHEMA into the schema, and the pass in which the part is carried out.
func schemaElement(s statement) (name *tableRef, pass int) {
	switch x := s.(type) {
	case *createSequence:
		return x.target, 0
	case *createTable:
		return x.target, 1
	case *createView:
		return x.target, 2
	case *createIndex:
		return x.table, 3
	}
	return nil, 0
}

// defineNamespace returns the plan that creates, changes or drops a database or schema.
func (r *resolver) defineNamespace(tag string, n *Namespace) *Plan {
	plan := r.schemaPlan(tag, func(p *printer) { p.w(noDefinition) })
	plan.Types = []TypeChange{{Op: DefineNamespace, Relation: n.Key, NewName: n.Definition()}}
	plan.namespaces = r.schema.Namespaces.With(n)
	return plan
}

// inSteps plans a statement whose parts each need the schema that the previous one leaves.
func (r *resolver) inSteps(tag string, steps func(add func(*Plan))) *Plan {
	base := r.schema
	defer func() { r.schema = base }()
	parts := []*Plan{withoutChange(tag)}
	steps(func(p *Plan) {
		if r.err == nil {
			parts, r.schema = append(parts, p), r.schema.After(p)
		}
	})
	if r.err != nil {
		return &Plan{}
	}
	return r.inParts(tag, parts)
}

// withoutChange returns the plan of DDL that has no effect.
func withoutChange(tag string, notices ...string) *Plan {
	return &Plan{Kind: Write, Tag: tag, SQL: noRows, Warnings: notices}
}

func (r *resolver) newSchemaName(n nameAt) {
	if strings.HasPrefix(n.name, "pg_") || n.name == "" {
		r.fail(n.pos, errcode.ReservedName, "unacceptable schema name \"%s\"", n.name).WithDetail("The prefix \"pg_\" is reserved for system schemas.")
	} else if r.schema.path.exists(n.name) {
		r.fail(n.pos, errcode.DuplicateSchema, "schema \"%s\" already exists", n.name)
	}
}

func (s *createSchema) plan(r *resolver) *Plan {
	const tag = "CREATE SCHEMA"
	p := r.schema.path
	name := cmp.Or(s.name.name, p.User)
	if s.ifNotExists && p.exists(name) {
		return nothingToDo(tag, "schema", name, "already exists")
	}
	r.allKnow(0, tag)
	r.newSchemaName(nameAt{s.name.pos, name})
	slices.SortStableFunc(s.elements, func(a, b statement) int {
		_, x := schemaElement(a)
		_, y := schemaElement(b)
		return x - y
	})
	return r.inSteps(tag, func(add func(*Plan)) {
		add(r.defineNamespace(tag, p.all.newSchema(p.database, name)))
		r.schema = r.schema.along(p.With(quoteName(name) + ", " + p.Setting()))
		for _, element := range s.elements {
			t, _ := schemaElement(element)
			if t.schema = cmp.Or(t.schema, name); t.schema != name {
				r.fail(t.pos, errcode.InvalidSchemaDefinition, "CREATE specifies a schema (%s) different from the one being created (%s)", t.schema, name)
			}
			if r.err == nil {
				add(r.plan(element))
			}
		}
	})
}

// userSchema finds the schema that a statement changes.
func (r *resolver) userSchema(name nameAt) *Namespace {
	if systemSchemas[name.name] != 0 {
		r.fail(name.pos, errcode.InsufficientPrivilege, "must be owner of schema %s", name.name)
	}
	if !r.checkSchema(&tableRef{pos: name.pos, schema: name.name}) {
		return nil
	}
	return r.schema.path.schema(name.name)
}

func (s *alterSchema) plan(r *resolver) *Plan {
	const tag = "ALTER SCHEMA"
	n := r.userSchema(s.name)
	if n == nil || s.to.name == "" || !r.allKnow(0, tag) {
		return withoutChange(tag)
	}
	r.newSchemaName(s.to)
	next := *n
	next.Name = s.to.name
	return r.defineNamespace(tag, &next)
}

func (s *dropSchemas) plan(r *resolver) *Plan {
	const tag = "DROP SCHEMA"
	return r.inSteps(tag, func(add func(*Plan)) {
		var schemas []*Namespace
		for _, name := range s.names {
			if s.ifExists && !r.schema.path.exists(name.name) {
				add(nothingToDo(tag, "schema", name.name, "does not exist"))
			} else if n := r.userSchema(name); n != nil && r.allKnow(0, tag) && !slices.Contains(schemas, n) {
				schemas = append(schemas, n)
			}
		}
		var all []string
		for _, n := range schemas {
			dropped := r.dropSchema(n, add)
			if len(dropped) > 0 && !s.cascade {
				depends := " depends on schema " + n.Name
				r.fail(0, errcode.DependentObjectsStillExist, "cannot drop schema %s because other objects depend on it", n.Name).
					WithDetail("%s", strings.Join(dropped, depends+"\n")+depends).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
			}
			all = append(all, dropped...)
		}
		add(withoutChange(tag, cascadeNotice(all)...))
	})
}

// cascadeNotice returns the notice about what CASCADE has dropped, if there is anything.
func cascadeNotice(objects []string) []string {
	switch len(objects) {
	case 0:
		return nil
	case 1:
		return []string{"drop cascades to " + objects[0]}
	}
	return []string{fmt.Sprintf("drop cascades to %d other objects", len(objects))}
}

// dropSchema plans to drop a schema with its objects, which it returns as messages name them.
func (r *resolver) dropSchema(n *Namespace, add func(*Plan)) (dropped []string) {
	dropped = r.dropContents(n, func(p *Plan) {
		quiet := *p
		quiet.Warnings = nil
		add(&quiet)
	})
	add(r.defineNamespace("", &Namespace{OID: n.OID, Database: n.Database, Key: n.Key}))
	return dropped
}

// importProgress is the table of running imports, whose scripts may drop the schema public.
const importProgress = "quorate_imports"

func (r *resolver) dropContents(n *Namespace, add func(*Plan)) (dropped []string) {
	whole := r.schema
	for _, kind := range []string{"VIEW", materializedView, "TABLE", "SEQUENCE"} {
		d := &drop{kind: kind, cascade: true}
		for _, rel := range r.schema.where(func(rel *Relation) bool {
			return n.has(rel.Name) && whole.kindOf(rel) == kind && !whole.Hidden(rel) && rel.Name != importProgress
		}) {
			d.names, dropped = append(d.names, &tableRef{name: rel.Name}), append(dropped, strings.ToLower(d.kind)+" "+rel.Name)
		}
		if d.names != nil && r.err == nil {
			add(r.dropAll(d))
		}
	}
	for _, d := range r.schema.Routines.All() {
		if f := d.Routine; f != nil && n.has(f.Name) {
			dropped = append(dropped, f.Kind()+" "+whole.Signature(f))
			r.dropRoutine(f, true, add)
		}
	}
	for _, t := range slices.Backward(cmp.Or(r.schema.Types, &UserTypes{}).List) {
		if n.has(t.Name) && r.err == nil {
			dropped = append(dropped, "type "+t.Name)
			add(r.dropTypes(&dropTypes{names: []*tableRef{{name: t.Name}}, ifExists: true, cascade: true}))
		}
	}
	return dropped
}

// where returns some of the relations, by name.
func (s *Schema) where(wanted func(*Relation) bool) (list []*Relation) {
	for _, rel := range s.Relations {
		if wanted(rel) {
			list = append(list, rel)
		}
	}
	sortByName(list)
	return list
}

// Hidden reports whether a relation is not the user's: one of Quorate's or SQLite's, or a part of a full text index.
func (s *Schema) Hidden(rel *Relation) bool {
	for _, suffix := range []string{"_data", "_idx", "_content", "_docsize", "_config"} {
		if index, ok := strings.CutSuffix(FoldName(rel.Name), suffix); ok && rel.Kind == Table {
			if of := s.Relations[index]; of != nil && of.Kind == VirtualTable {
				return true
			}
		}
	}
	return systemName(rel.Name) || s.materializedBy(rel) != nil
}
