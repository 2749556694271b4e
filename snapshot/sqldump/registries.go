package sqldump

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// Registries are the state machine's tables of objects that SQLite does not know. A dump has their definitions, which are JSON.
const (
	NamespacesTable = "_quorate_namespaces"
	UserTypesTable  = "_quorate_user_types"
	RoutinesTable   = "_quorate_routines"
)

type registry struct {
	table  string
	exists string // the condition for rows that are objects
}

// registries are in the order in which their objects are created. Routines come after the rows, for which their triggers must not
// fire, and the others before the tables.
var registries = []registry{
	{NamespacesTable, `definition ->> 'Name' <> ''`},
	{UserTypesTable, `definition <> ''`},
	{RoutinesTable, `number > 0`},
}

func isRegistry(table string) bool {
	return slices.ContainsFunc(registries, func(r registry) bool { return r.table == table })
}

// readRegistries makes the statements for the registries that the database has. Each has one INSERT, because its objects refer to
// each other by numbers that an import may change.
func (s *schema) readRegistries(src Source, has map[string]bool) error {
	for _, r := range registries {
		if !has[r.table] {
			continue
		}
		var rows []string
		err := src.Query("SELECT definition FROM main."+r.table+" WHERE "+r.exists+" ORDER BY rowid", func(row []value.Value) error {
			rows = append(rows, string(AppendRow(nil, row)))
			return nil
		})
		if err != nil {
			return err
		}
		if rows != nil {
			list := &s.registries
			if r.table == RoutinesTable {
				list = &s.routines
			}
			*list = append(*list, `CREATE TABLE "`+r.table+`" (definition TEXT NOT NULL) STRICT;`,
				`INSERT INTO "`+r.table+`" (definition) VALUES`+"\n"+strings.Join(rows, ",\n")+";")
		}
	}
	return nil
}
