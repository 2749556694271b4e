package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// Extension is an extension of PostgreSQL that is built in. What it offers also exists without CREATE EXTENSION, which only
// makes the catalogues list it.
type Extension struct {
	Name, Version string
	objects       map[string]bool // functions and operator classes
}

// Extensions are all but plpgsql, which every database has. Their object ids follow from their order.
var Extensions = []Extension{
	{"pgcrypto", "1.3", words("digest", "hmac", "gen_random_bytes")},
	{"uuid-ossp", "1.1", words("uuid_generate_v3", "uuid_generate_v4", "uuid_generate_v5", "uuid_nil", "uuid_ns_dns", "uuid_ns_url", "uuid_ns_oid", "uuid_ns_x500")},
	{"citext", "1.6", words("citext_ops", "citext_pattern_ops")},
	{"pg_trgm", "1.6", words("similarity", "gin_trgm_ops", "gist_trgm_ops")},
	{"btree_gin", "1.3", nil},
	{"btree_gist", "1.7", nil},
}

// ExtensionSchema returns the schema of a database in which an extension was created, nil if it was not.
func (l *Namespaces) ExtensionSchema(database uint32, name string) *Namespace {
	for _, n := range l.Schemas(database) {
		if slices.Contains(n.Extensions, name) {
			return n
		}
	}
	return nil
}

// BuiltInName returns the name of a built-in function or operator class for a Text about rel. Those of extensions have a schema.
func (s *Schema) BuiltInName(rel *Relation, name string) string {
	for _, e := range Extensions {
		if !e.objects[name] || s == nil {
			continue
		}
		database := uint32(FirstDatabaseOID)
		if rel != nil && s.Namespaces.Of(rel.Name) != nil {
			database = s.Namespaces.Of(rel.Name).Database
		}
		if n := s.Namespaces.ExtensionSchema(database, e.Name); n != nil {
			return Qualified(n.Stored(name))
		}
	}
	if name == "uuid_generate_v4" { // PostgreSQL could not load a dump with it
		return "gen_random_uuid"
	}
	return QuoteIdentifier(name)
}

// extension is CREATE, DROP or COMMENT ON EXTENSION. Comments are not stored.
type extension struct {
	tag         string
	names       []nameAt
	schema      string
	conditional bool // IF EXISTS, IF NOT EXISTS
}

func (*extension) statement() {}

func (p *parser) createExtension() statement {
	p.expect("extension")
	s := &extension{tag: "CREATE EXTENSION", conditional: p.ifNotExists()}
	s.names = []nameAt{p.nameAt()}
	p.accept("with")
	for p.err == nil {
		switch {
		case p.accept("schema"):
			s.schema = p.name()
		case p.accept("version"):
			p.settingItem()
		case !p.accept("cascade"):
			return s
		}
	}
	return s
}

func (p *parser) dropExtension() statement {
	p.expect("extension")
	s := &extension{tag: "DROP EXTENSION", conditional: p.ifExists()}
	s.names = commaList(p, p.nameAt)
	if !p.accept("cascade") {
		p.accept("restrict")
	}
	return s
}

func (r *resolver) extension(s *extension) *Plan {
	var warnings []string
	skip := func(n nameAt, code errcode.Code, why string) {
		if warnings = append(warnings, `extension "`+n.name+`" `+why+", skipping"); !s.conditional {
			r.fail(n.pos, code, "extension \"%s\" %s", n.name, why)
		}
	}
	plan := r.inSteps(s.tag, func(add func(*Plan)) {
		for _, n := range s.names {
			in := r.schema.Namespaces.ExtensionSchema(r.schema.path.database, n.name)
			exists, create := in != nil || n.name == "plpgsql", s.tag == "CREATE EXTENSION"
			switch {
			case create && exists:
				skip(n, errcode.DuplicateObject, "already exists")
			case create:
				r.addExtension(s, n, add)
			case !exists && r.schema.Level >= feature.ClockReset:
				skip(n, errcode.UndefinedObject, "does not exist")
			case in != nil && s.tag == "DROP EXTENSION":
				next := *in
				next.Extensions = slices.DeleteFunc(slices.Clone(in.Extensions), func(name string) bool { return name == n.name })
				add(r.defineNamespace(s.tag, &next))
			}
		}
	})
	plan.Warnings = warnings
	return plan
}

func (r *resolver) addExtension(s *extension, n nameAt, add func(*Plan)) {
	var known []string
	for _, e := range Extensions {
		known = append(known, e.Name)
	}
	if !slices.Contains(known, n.name) {
		r.unsupported(n.pos, "the extension \"%s\"", n.name).WithHint("These are built in: plpgsql, %s.", strings.Join(known, ", "))
		return
	}
	place := &tableRef{pos: n.pos, name: n.name, written: true}
	if s.schema != "pg_catalog" {
		place.schema = s.schema
	}
	r.place(place)
	if IsTemporary(place.name) {
		r.unsupported(n.pos, "an extension in the temporary schema").WithHint("Name another one with SCHEMA.")
	}
	if r.err == nil && r.schema.Level >= feature.ClockReset {
		next := *r.schema.Namespaces.Of(place.name)
		next.Extensions = append(slices.Clip(next.Extensions), n.name)
		add(r.defineNamespace(s.tag, &next))
	}
}
