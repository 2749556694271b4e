package sqlplan

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

type (
	createDatabase struct {
		name     nameAt
		warnings []string
	}
	// alterDatabase is ALTER DATABASE. Without to and setting it has no effect.
	alterDatabase struct {
		name, to nameAt
		setting  Setting
	}
	dropDatabase struct {
		name            nameAt
		ifExists, force bool
	}
)

func (*createDatabase) statement() {}
func (*alterDatabase) statement()  {}
func (*dropDatabase) statement()   {}

// DatabaseChange is what the session checks before CREATE, ALTER and DROP DATABASE.
type DatabaseChange struct {
	Alone   bool       // the statement cannot be part of a transaction
	Dropped *Namespace // must have no sessions
	Force   bool       // they are to be ended
	Setting Setting    // a new default, if it has a name
}

func (p *parser) createDatabase() statement {
	return &createDatabase{name: p.nameAt(), warnings: p.databaseOptions()}
}

// isTemplate reports whether a name is that of one of PostgreSQL's empty databases.
func isTemplate(name string) bool { return name == "template0" || name == "template1" }

// databaseOptions reads the options of a database. Those that it accepts have no effect.
func (p *parser) databaseOptions() (warnings []string) {
	p.accept("with")
	for p.tok.kind == tokWord {
		pos := p.tok.pos
		option := p.label()
		if option == "connection" {
			p.expect("limit")
		}
		p.acceptOp("=")
		given := FoldName(p.settingItem())
		switch option {
		case "template":
			if !isTemplate(given) && given != "default" {
				p.unsupported(pos, "copying a database").WithHint("Create an empty one, and fill it with pg_dump and psql.")
			}
		case "encoding":
			if !slices.Contains([]string{"utf8", "utf-8", "unicode", "6", "default"}, given) {
				p.unsupported(pos, "the encoding %s", given).WithHint("All databases are in UTF8.")
			}
		case "locale", "lc_collate", "icu_locale":
			if language, _, _ := strings.Cut(given, "."); language != "c" && language != "posix" && language != "default" {
				warnings = []string{"the locale has no effect: text is compared by code point"}
			}
		case "owner", "lc_ctype", "locale_provider", "collation_version", "strategy", "tablespace", "connection", "allow_connections", "is_template":
		default:
			p.stop(p.fail(pos, errcode.SyntaxError, "option \"%s\" not recognized", option))
		}
	}
	return warnings
}

func (p *parser) alterDatabase() statement {
	s := &alterDatabase{name: p.nameAt()}
	switch pos := p.tok.pos; {
	case p.is("rename"), p.is("owner"):
		s.to = p.renameOrOwner()
	case p.accept2("set", "tablespace"):
		p.name()
	case p.is("set"), p.is("reset"):
		if x, ok := p.statement().(*sessionStatement); ok && x.setting.Name != "" && !x.setting.Local {
			s.setting = x.setting
		} else {
			p.unsupported(pos, "this form of SET for a database").WithHint("Write SET name TO value.")
		}
	default:
		p.databaseOptions()
	}
	return s
}

func (p *parser) dropDatabase() statement {
	s := &dropDatabase{ifExists: p.ifExists(), name: p.nameAt()}
	if s.force = p.accept("with") || p.isOp("("); s.force {
		p.expectOp("(")
		p.expect("force")
		p.expectOp(")")
	}
	return s
}

func (r *resolver) newDatabaseName(n nameAt) {
	if r.schema.Namespaces.Database(n.name) != nil || isTemplate(n.name) {
		r.fail(n.pos, errcode.DuplicateDatabase, "database \"%s\" already exists", n.name)
	}
}

// database finds the database that a statement is about.
func (r *resolver) database(n nameAt) *Namespace {
	d := r.schema.Namespaces.Database(n.name)
	if d == nil {
		r.fail(n.pos, errcode.InvalidCatalogName, "database \"%s\" does not exist", n.name)
	}
	return d
}

func (s *createDatabase) plan(r *resolver) *Plan {
	const tag = "CREATE DATABASE"
	r.allKnow(0, tag)
	r.newDatabaseName(s.name)
	plan := r.inSteps(tag, func(add func(*Plan)) {
		d := r.schema.Namespaces.newSchema(0, s.name.name)
		add(r.defineNamespace(tag, d))
		add(r.defineNamespace(tag, r.schema.Namespaces.newSchema(d.OID, publicName)))
	})
	plan.Warnings, plan.DatabaseChange = s.warnings, &DatabaseChange{Alone: true}
	return plan
}

func (s *alterDatabase) plan(r *resolver) *Plan {
	const tag = "ALTER DATABASE"
	d := r.database(s.name)
	if d == nil || s.to.name == "" && s.setting.Name == "" || !r.allKnow(0, tag) {
		return withoutChange(tag)
	}
	next, change := *d, &DatabaseChange{}
	next.Settings = map[string]string{}
	maps.Copy(next.Settings, d.Settings)
	switch {
	case s.to.name != "":
		if d.OID == r.schema.path.database {
			r.fail(s.name.pos, errcode.FeatureNotSupported, "current database cannot be renamed")
		} else if d.OID == FirstDatabaseOID {
			r.unsupported(s.name.pos, "renaming the database %s", d.Name).WithHint("Create another one.")
		}
		r.newDatabaseName(s.to)
		next.Name = s.to.name
	case !s.setting.Default:
		next.Settings[s.setting.Name], change.Setting = s.setting.Value, s.setting
	case s.setting.Name == "all":
		next.Settings = nil
	default:
		delete(next.Settings, s.setting.Name)
	}
	plan := r.defineNamespace(tag, &next)
	plan.DatabaseChange = change
	return plan
}

func (s *dropDatabase) plan(r *resolver) *Plan {
	const tag = "DROP DATABASE"
	if s.ifExists && r.schema.Namespaces.Database(s.name.name) == nil {
		return nothingToDo(tag, "database", s.name.name, "does not exist")
	}
	d := r.database(s.name)
	switch {
	case d == nil || !r.allKnow(0, tag):
	case d.OID == r.schema.path.database:
		r.fail(s.name.pos, errcode.ObjectInUse, "cannot drop the currently open database")
	case d.OID == FirstDatabaseOID:
		r.unsupported(s.name.pos, "dropping the database %s", d.Name).WithHint("Connect to it, and drop its schemas with CASCADE.")
	}
	if r.err != nil {
		return &Plan{}
	}
	plan := r.inSteps(tag, func(add func(*Plan)) {
		r.schema = r.schema.along(SearchPath{Database: d.OID})
		for _, n := range r.schema.Namespaces.Schemas(d.OID) {
			r.dropSchema(n, add)
		}
		add(r.defineNamespace(tag, &Namespace{OID: d.OID, Key: d.Key}))
	})
	plan.DatabaseChange = &DatabaseChange{Alone: true, Dropped: d, Force: s.force}
	return plan
}
