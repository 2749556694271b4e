package node

import (
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/snapshot/sqldump"
	"github.com/quorate/quorate/sqlplan"
)

// restorers plan the objects of each of a dump's registries.
var restorers = map[string]func(*sqlplan.Schema, []string) (*sqlplan.Plan, error){
	sqldump.NamespacesTable: (*sqlplan.Schema).RestoreNamespaces,
	sqldump.UserTypesTable:  (*sqlplan.Schema).RestoreTypes,
	sqldump.RoutinesTable:   (*sqlplan.Schema).RestoreRoutines,
}

// planRegistry plans an INSERT of definitions into a registry.
func (p *importPlanner) planRegistry(from sourceLine) error {
	insert, ok := sqldump.ParseInsert(from.text)
	if !ok || insert.Width != 1 || restorers[insert.Table] == nil {
		return &sqldump.LineError{Line: from.line, Problem: "not an INSERT of definitions: " + sqldump.Abbreviate(from.text)}
	}
	definitions := make([]string, len(insert.Values))
	for i, v := range insert.Values {
		definitions[i] = v.Text()
	}
	plan, err := restorers[insert.Table](p.schema, definitions)
	var refused *errcode.Error
	if errors.As(err, &refused) {
		return from.wrap(refused)
	}
	if err == nil {
		p.add(from, plan)
		p.schema = p.schema.After(plan)
	}
	return err
}
