package sqlplan

import (
	"strings"
)

// objectStatement reads the statements that plan themselves (schemaStatement) and are known by their first words; nil: it is another
// one, and nothing was read.
func (p *parser) objectStatement() statement {
	switch {
	case p.accept2("create", "schema"):
		return p.createSchema()
	case p.accept2("alter", "schema"):
		return &alterSchema{name: p.nameAt(), to: p.renameOrOwner()}
	case p.accept2("drop", "schema"):
		return &dropSchemas{ifExists: p.ifExists(), names: commaList(p, p.nameAt), cascade: p.dropBehavior()}
	case p.accept2("create", "database"):
		return p.createDatabase()
	case p.accept2("alter", "database"):
		return p.alterDatabase()
	case p.accept2("drop", "database"):
		return p.dropDatabase()
	case p.accept2("create", "materialized"):
		return p.createMaterialized()
	case p.accept("refresh"):
		return p.refreshMaterialized()
	case p.accept2("drop", "materialized"):
		p.expect("view")
		return &drop{kind: materializedView, ifExists: p.ifExists(), names: commaList(p, p.tableName), cascade: p.dropBehavior()}
	case p.accept("reindex"):
		return p.reindex()
	case p.accept("cluster"):
		return p.cluster()
	case p.accept("checkpoint"): // what is committed is on disk
		return &ineffective{tag: "CHECKPOINT"}
	case p.is("grant"), p.is("revoke"):
		return p.privileges(strings.ToUpper(p.label()))
	case p.accept2("alter", "default"):
		p.expect("privileges")
		return p.privileges("ALTER DEFAULT PRIVILEGES")
	case p.is("alter"):
		return p.alterRelation()
	}
	return nil
}

// alternatives are the hints for what is refused of tables, by its first word.
var alternatives = map[string]string{
	"partition": withoutPartitions, "attach": withoutPartitions, "detach": withoutPartitions,
	"inherits": withoutInheritance, "inherit": withoutInheritance, "no": withoutInheritance,
	"exclude": "Use UNIQUE for equal values, or check for conflicts in a serializable transaction.",
	"of":      "List the columns.",
	"nulls":   "Create a unique index on coalesce(column, a value that it never has).",
}

const (
	withoutPartitions  = "Use one table, with an index on the partition key."
	withoutInheritance = "Copy the columns with LIKE, and read the tables together through a view with UNION ALL."
)

// refuseOfTable refuses what begins with the current word.
func (p *parser) refuseOfTable(what string) {
	hint := alternatives[p.tok.text]
	p.unsupported(p.tok.pos, "%s", what).Hint = hint
}
