package sqlplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// SearchPath says where a session finds names. The zero value is the schema public of the first database.
type SearchPath struct {
	Database uint32 // its object id
	User     string // what $user stands for
	setting  string
	changed  bool // setting replaces DefaultSearchPath
}

// DefaultSearchPath is the default of the setting search_path.
const DefaultSearchPath = `"$user", public`

// With returns the path with a value of the setting search_path.
func (p SearchPath) With(setting string) SearchPath {
	if p.setting, p.changed = setting, setting != DefaultSearchPath; !p.changed {
		p.setting = ""
	}
	return p
}

// After returns the path after a statement of a script, which may set it by SET, RESET or set_config() with constants.
func (p SearchPath) After(text string) SearchPath {
	switch x := newParser(text).statement().(type) {
	case *sessionStatement:
		if s := x.setting; x.kind == Set && s.Default && (s.Name == "search_path" || s.Name == "all") {
			return p.With(DefaultSearchPath)
		} else if x.kind == Set && s.Name == "search_path" {
			return p.With(s.Value)
		}
	case *selectStatement:
		for _, item := range cmp.Or(x.query.core, &selectCore{}).items {
			if c, ok := item.x.(*call); ok && c.name == "set_config" && len(c.args) == 3 {
				name, _ := c.args[0].(*constant)
				if to, ok := c.args[1].(*constant); ok && name != nil && name.val.Text() == "search_path" {
					p = p.With(to.val.Text())
				}
			}
		}
	}
	return p
}

// Setting returns the value of the setting search_path.
func (p SearchPath) Setting() string {
	if p.changed {
		return p.setting
	}
	return DefaultSearchPath
}

// names returns the schemas that the setting names.
func (p SearchPath) names() (names []string) {
	quoted := false
	items := strings.FieldsFuncSeq(p.Setting(), func(c rune) bool {
		quoted = quoted != (c == '"')
		return c == ',' && !quoted
	})
	for item := range items {
		name := FoldName(strings.TrimSpace(item))
		if inner, ok := strings.CutPrefix(strings.TrimSpace(item), `"`); ok {
			name = strings.ReplaceAll(strings.TrimSuffix(inner, `"`), `""`, `"`)
		}
		if name == "$user" {
			name = p.User
		}
		if name != "" {
			names = append(names, clipIdentifier(name))
		}
	}
	return names
}

// systemSchemas are the schemas that every database has, and in which users create nothing.
var systemSchemas = map[string]uint32{"pg_catalog": 11, "pg_toast": 99, "information_schema": 13207}

// path is a SearchPath with the schemas that exist. nil is the default.
type path struct {
	SearchPath
	all      *Namespaces
	database uint32
	listed   []*Namespace // as current_schemas(false) has them, with system schemas
	searched []*Namespace // for the objects of users
	target   *Namespace   // of new objects, or nil
}

var defaultPath = SearchPath{}.in(nil)

func (p SearchPath) in(all *Namespaces) *path {
	x := &path{SearchPath: p, all: all, database: cmp.Or(p.Database, FirstDatabaseOID)}
	missing := false
	for _, name := range p.names() {
		switch n := x.schema(name); {
		case systemSchemas[name] != 0:
			x.listed = append(x.listed, &Namespace{OID: systemSchemas[name], Name: name})
		case n == nil:
			missing = true
		case !slices.Contains(x.searched, n):
			x.listed, x.searched = append(x.listed, n), append(x.searched, n)
		}
	}
	// Version 0.1.0 ignores the setting. So its users keep public until a schema of their path exists or, if the path names only
	// system schemas, until any other does.
	if public := x.schema(publicName); !slices.ContainsFunc(x.searched, isPermanent) && x.database == FirstDatabaseOID && public != nil {
		if missing {
			x.listed = append(x.listed, public)
		}
		other := func(n *Namespace) bool { return n != public && !strings.HasPrefix(n.Name, "pg_") }
		if missing || !slices.ContainsFunc(all.Schemas(x.database), other) {
			x.searched = append(x.searched, public)
		}
	}
	if len(x.searched) > 0 {
		x.target = x.searched[0]
	}
	return x
}

// along returns the schema for planning with a search path.
func (s *Schema) along(p SearchPath) *Schema {
	next := *s
	next.path = p.in(s.Namespaces)
	return &next
}

// schema returns a schema for the objects of users, nil if there is none.
func (p *path) schema(name string) *Namespace {
	if name == "pg_temp" || name == TemporarySchema.Name {
		return TemporarySchema
	}
	return p.all.Named(p.database, name)
}

// exists reports whether there is a schema of any kind with the name.
func (p *path) exists(schema string) bool {
	return systemSchemas[schema] != 0 || cmp.Or(p, defaultPath).schema(schema) != nil
}

// databaseName returns the name of the session's database, "" if it was dropped.
func (p *path) databaseName() string {
	p = cmp.Or(p, defaultPath)
	if d := p.all.ByOID(p.database); d != nil {
		return d.Name
	}
	return ""
}

// candidates returns the stored names that [schema.]name can mean, in the order in which they count. A stored name, as dumps have
// them, means itself.
func (p *path) candidates(schema, name string) (stored []string) {
	p = cmp.Or(p, defaultPath)
	if BareName(name) != name || systemName(name) && (schema == "" || schema == publicName) {
		return []string{name}
	}
	if n := p.schema(schema); n != nil {
		return []string{n.Stored(name)}
	}
	for i := 0; i < len(p.searched) && schema == ""; i++ {
		stored = append(stored, p.searched[i].Stored(name))
	}
	return stored
}

// find returns the first candidate that exists. If none does, it returns a stored name that no object has.
func (p *path) find(schema, name string, exists func(stored string) bool) string {
	if schema == "" && !p.lists(TemporarySchema.Name) && exists(TemporaryPrefix+name) {
		return TemporaryPrefix + name
	}
	list := p.candidates(schema, name)
	if len(list) == 0 {
		return nowhere + name
	}
	return list[max(0, slices.IndexFunc(list, exists))]
}

// findType returns the stored name of a user-defined type.
func (p *path) findType(types *UserTypes, schema, name string) string {
	return p.find(schema, name, func(stored string) bool { return types.Named(stored) != nil })
}

// locate replaces the written name of a relation by the stored one, and returns the relation; nil if there is none.
func (r *resolver) locate(t *tableRef) *Relation {
	if t.written {
		t.name, t.written = r.schema.path.find(t.schema, t.name, r.schema.taken), false
	}
	return r.schema.find(t.name)
}

// locateType is locate for a user-defined type.
func (r *resolver) locateType(t *tableRef) *UserType {
	if t.written {
		t.name, t.written = r.schema.path.findType(r.schema.Types, t.schema, t.name), false
	}
	return r.schema.Types.Named(t.name)
}

// lacksSchema reports whether a name is qualified by a schema that does not exist.
func (r *resolver) lacksSchema(t *tableRef) bool {
	return t.schema != "" && !r.schema.path.exists(t.schema)
}

// checkSchema refuses a name that is qualified by a schema that does not exist, and reports whether the name is good.
func (r *resolver) checkSchema(t *tableRef) bool {
	if r.lacksSchema(t) {
		r.fail(t.pos, errcode.InvalidSchemaName, "schema \"%s\" does not exist", t.schema)
	}
	return r.err == nil
}

// place replaces the written name of a new object by the stored one, and reports whether there is a schema for it.
func (r *resolver) place(t *tableRef) bool {
	if !t.written {
		return true
	}
	n := r.schema.path.target
	if BareName(t.name) != t.name {
		n = r.schema.Namespaces.Of(t.name)
	} else if t.schema != "" {
		n = r.schema.path.schema(t.schema)
	}
	switch {
	case !r.checkSchema(t):
	case systemSchemas[t.schema] != 0:
		r.fail(t.pos, errcode.InsufficientPrivilege, "permission denied to create \"%s\"", t.shown()).WithDetail("The system catalogues cannot be changed.")
	case n == nil || n.Database == 0:
		r.fail(t.pos, errcode.InvalidSchemaName, "no schema has been selected to create in")
	case n == TemporarySchema && !r.allKnow(t.pos, "a temporary relation"):
	case n.Key == publicName || r.allKnow(t.pos, "another database"):
		t.name, t.written = n.Stored(BareName(t.name)), false
	}
	return r.err == nil
}

// shown returns the name as the statement has it.
func (t *tableRef) shown() string {
	if t.schema == "" {
		return BareName(t.name)
	}
	return t.schema + "." + BareName(t.name)
}

// isCalled reports whether [schema.]table before a column means the item.
func (r *resolver) isCalled(item *rangeItem, schema, table string) bool {
	if !sameName(BareName(table), item.name) {
		return false
	}
	if schema == "" && BareName(table) == table || systemSchemas[schema] != 0 || item.relation == nil {
		return true
	}
	return sameName(r.schema.path.find(schema, table, r.schema.taken), beside(item.relation.Name, table))
}

// namedItem returns a relation as the item of a statement that names it.
func namedItem(rel *Relation, t *tableRef) *rangeItem {
	return relationItem(rel, cmp.Or(t.alias, t.name))
}

// readable replaces the stored names in a message. As in PostgreSQL, one without quotes gets its schema unless that is in the path.
func (p *path) readable(message string) string {
	parts := strings.Split(message, pgfunc.KeyOpen)
	for i := 1; i < len(parts); i++ {
		prefix, rest := pgfunc.SplitStored(pgfunc.KeyOpen + parts[i])
		if n := p.all.Of(prefix); prefix != "" && n != nil && n != TemporarySchema && !slices.Contains(p.searched, n) && !strings.HasSuffix(parts[i-1], `"`) {
			rest = QuoteIdentifier(n.Name) + "." + rest
		}
		parts[i] = rest
	}
	return strings.Join(parts, "")
}

// Readable returns an error or a notice with the names that users know in the place of stored ones.
func (l *Namespaces) Readable(e *errcode.Error, along SearchPath) *errcode.Error {
	p, next := along.in(l), *e
	for _, text := range []*string{&next.Message, &next.Detail, &next.Hint} {
		*text = p.readable(*text)
	}
	next.Context = BareNames(e.Context)
	if object := cmp.Or(e.Table, e.DataType); object != "" && e.Schema == "" && l.Of(object) != nil {
		next.Schema = l.Of(object).Name
	}
	next.Table, next.Constraint, next.DataType = BareName(e.Table), BareName(e.Constraint), BareName(e.DataType)
	return &next
}
