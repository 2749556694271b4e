package pgwire

import (
	"strings"

	"github.com/quorate/quorate/sqlplan"
)

// Temporary are the temporary relations of a session. Only a Transaction that began with them can use them.
type Temporary interface {
	// Schema returns a schema of the database with the temporary relations.
	Schema(base *sqlplan.Schema) *sqlplan.Schema
	// Close drops them.
	Close()
}

// withTemporary returns what the session sees of a schema of the database.
func (s *session) withTemporary(base *sqlplan.Schema) *sqlplan.Schema {
	if s.temporary == nil {
		return base
	}
	return s.temporary.Schema(base)
}

// needsTemporary reports whether a statement has to run in a transaction because of temporary relations.
func (s *session) needsTemporary(plan *sqlplan.Plan) bool {
	if plan.Temporary || s.temporary == nil {
		return plan.Temporary
	}
	return plan.Catalog || s.hasSnapshot() || // a later statement may need them in the same snapshot
		plan.Kind == sqlplan.Write && plan.Tag == "SELECT" || // nextval() may get an object id
		strings.HasPrefix(plan.Tag, "ALTER") // temporary views follow new names
}

// dropTemporary drops the temporary relations. The session must have no transaction of its own.
func (s *session) dropTemporary() {
	if s.temporary != nil {
		s.temporary.Close()
		s.temporary = nil
	}
}
