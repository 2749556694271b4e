package sqlfsm

import (
	"cmp"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The CHECKs of domains are evaluated while a statement runs. That happens on another connection, which has no tables: so compiling them
// changes nothing that the statement's limits count. Functions that they call spend the statement's steps.

// maxCheckDepth limits CHECKs that cast to domains, which can do so in a circle.
const maxCheckDepth = 8

// cachedChecks is the number of compiled CHECKs that a connection keeps.
const cachedChecks = 64

// CheckValue implements pgfunc.TypeContext.
func (c *connection) CheckValue(storedType string, v value.Value) error {
	types := c.userTypes()
	oid, ok := types.StoredType(storedType)
	if !ok {
		return errcode.Newf(errcode.UndefinedObject, "type \"%s\" does not exist", storedType)
	}
	return types.Describe(pgtype.Of(oid)).Check(v, c.CheckKeyed)
}

// CheckKeyed implements pgfunc.TypeContext.
func (c *connection) CheckKeyed(key string, v value.Value) error {
	switch t := c.userTypes().Keyed(key); {
	case t == nil:
		return errcode.Newf(errcode.UndefinedObject, "type \"%s\" does not exist", key)
	case t.Domain != nil:
		return c.checkDomain(t.Name, t.Domain, v)
	case v.IsNull():
		return nil
	default:
		return t.Enum().Check(v.Bytes())
	}
}

// checkDomain tests the constraints of a domain and of its base type. Errors call the domain by name.
func (c *connection) checkDomain(name string, d *sqlplan.Domain, v value.Value) (err error) {
	switch types := c.userTypes(); {
	case d.NotNull && v.IsNull():
		return errcode.Newf(errcode.NotNullViolation, "domain %s does not allow null values", name)
	case pgtype.IsDomain(d.Base.OID):
		err = c.checkDomain(name, types.Of(d.Base.OID).Domain, v)
	default:
		err = types.Describe(d.Base).Check(v, c.CheckKeyed)
	}
	for i := 0; i < len(d.Checks) && err == nil; i++ {
		var violated bool
		if violated, err = c.hasRow(d.Checks[i].Query(), v); violated {
			e := errcode.Newf(errcode.CheckViolation, "value for domain %s violates check constraint \"%s\"", name, d.Checks[i].Name)
			e.Constraint = d.Checks[i].Name
			return e
		}
	}
	return err
}

// hasRow reports whether a query without tables and loops returns a row. Its cost is its length.
func (c *connection) hasRow(query string, v value.Value) (found bool, err error) {
	if err := cmp.Or(c.Spend(len(query)+len(v.Bytes())/moveStepBytes), c.openChecker()); err != nil {
		return false, err
	}
	checker := c.checker
	checker.schema, checker.random = c.schema, c.random
	checker.setClock(c.micros)
	p := checker.cache.get(query)
	if p == nil {
		if p, err = checker.prepare(query, reading); err != nil {
			return false, err
		}
	}
	defer checker.cache.release(p)
	err = rows(p.Stmt, func([]value.Value) { found = true }, v)
	return found, err
}

func (c *connection) openChecker() error {
	if c.checker != nil {
		return nil
	}
	depth := 0
	for outer := c.checked; outer != nil; outer = outer.checked {
		depth++
	}
	if depth == maxCheckDepth {
		return errcode.Newf(errcode.StatementTooComplex, "the CHECKs of domains are nested more than %d levels deep", maxCheckDepth)
	}
	checker, err := connect(":memory:", sqlite.Create, cachedChecks)
	if err != nil {
		return err
	}
	if err := cmp.Or(checker.meterFunctions(), checker.refuseFunctions()); err != nil {
		checker.close()
		return err
	}
	c.checker, checker.checked = checker, c
	return nil
}
