package sqlplan

import (
	"cmp"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Values of some types are stored in a form whose bytes sort differently. They are compared by a collation of their type.

// collation returns the name of a type's collation, "" if it needs none.
func (r *resolver) collation(oid uint32) string {
	if !r.hasDecimals() && oid == pgtype.Numeric {
		return ""
	}
	if oid == pgtype.JSONB && r.schema.Level >= feature.ClockReset {
		return pgfunc.JSONBCollation
	}
	if pgtype.IsEnum(oid) {
		if t := r.schema.Types.Of(oid); t != nil {
			return pgfunc.EnumCollation(t.Key)
		}
	}
	return pgfunc.TypeCollation(oid)
}

// comparedBy returns the left operand of a comparison, with the collation that the comparison needs.
func (r *resolver) comparedBy(x expr, op string) expr {
	oid := x.base().typ.OID
	name := r.collation(oid)
	if name == "" || isEquality(op) && (pgtype.IsEnum(oid) || oid == pgtype.JSONB && isTableColumn(x)) {
		return x
	}
	return &collated{node: *x.base(), x: x, collation: name}
}

// isTableColumn reports whether an expression is a column of a table. Those of jsonb have no collation, and neither have their indexes.
func isTableColumn(e expr) bool {
	x, ok := e.(*columnRef)
	return ok && x.from != nil && x.from.relation != nil
}

// byValue is comparedBy for SQLite's functions that return one of the values that they compare, and so cannot take keys.
func (r *resolver) byValue(x expr) expr {
	if name := pgfunc.GroupCollation(x.base().typ.OID); name != "" && r.hasDecimals() && hasKey(x.base().typ, "=") {
		return &collated{node: *x.base(), x: x, collation: name}
	}
	return r.comparedBy(x, "<")
}

// sortBy completes an item of ORDER BY whose expression is resolved.
func (r *resolver) sortBy(o *orderItem) {
	o.collation = r.collation(o.x.base().typ.OID)
	o.x = r.sortKey(o.x)
}

func (p *printer) collation(name string) {
	if name != "" {
		p.collations++
		p.w(" COLLATE ")
		p.name(name)
	}
}

func isEquality(op string) bool { return op == "=" || op == "<>" || op == "IS" || op == "IS NOT" }

// grouped writes an expression by which DISTINCT, GROUP BY or a set operation finds equal rows.
func (p *printer) grouped(e expr) {
	if name := pgfunc.GroupCollation(e.base().typ.OID); name != "" && p.decimals {
		e = &collated{node: *e.base(), x: e, collation: name}
	}
	p.expr(e)
}

// ownCollation ends an expression that contains a COLLATE. SQLite would compare its result by that collation, even if it has another
// type (https://sqlite.org/datatype3.html#assigning_collating_sequences_from_sql).
func (p *printer) ownCollation(e expr) {
	switch e.(type) {
	case *caseExpr, *call, *emitCall, *storageCast:
		if oid := e.base().typ.OID; storageClass(oid) == "TEXT" {
			p.collation(cmp.Or(pgfunc.TypeCollation(oid), "binary"))
		}
	}
}

// storage returns the type and the collation with which SQLite's column is declared.
func (c *Column) storage() (class, collation string) {
	if c.Inexact {
		return "ANY", ""
	}
	return storageClass(c.Type.OID), pgfunc.TypeCollation(c.Type.OID)
}
