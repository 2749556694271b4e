package sqlplan

import (
	"cmp"

	"github.com/quorate/quorate/internal/errcode"
)

// restore plans to create objects from their definitions in a dump.
func restore[T any](s *Schema, definitions []string, read func(string) (T, error), steps func(r *resolver, list []T, add func(*Plan))) (*Plan, error) {
	list := make([]T, len(definitions))
	for i, definition := range definitions {
		var err error
		if list[i], err = read(definition); err != nil {
			return nil, errcode.Newf(errcode.InvalidTextRepresentation, "a definition cannot be read: %v", err).WithHint("Make the dump again.")
		}
	}
	r := &resolver{schema: s.along(SearchPath{})}
	r.allKnow(0, "this dump")
	plan := r.inSteps("", func(add func(*Plan)) { steps(r, list, add) })
	if r.err != nil {
		return nil, r.err
	}
	plan.SchemaVersion = s.Version
	return plan, nil
}

// RestoreNamespaces plans to create the databases and schemas of a dump. They keep their keys, which the dump's names contain.
func (s *Schema) RestoreNamespaces(definitions []string) (*Plan, error) {
	return restore(s, definitions, ReadNamespace, func(r *resolver, list []*Namespace, add func(*Plan)) {
		oids := map[uint32]uint32{} // here, by those of the dump
		for _, n := range list {
			all, dumped := r.schema.Namespaces.orInitial(), n.OID
			n.Database = cmp.Or(oids[n.Database], n.Database)
			switch old := all.Keyed(n.Key); {
			case !n.fits(all):
				r.fail(0, errcode.InvalidSchemaDefinition, "the definition of the database or schema \"%s\" is not valid", n.Name).WithHint("Make the dump again.")
			case old == nil:
				n.OID = max(n.OID, all.next)
			case old.Database == n.Database && (old.Name == n.Name || old.OID < FirstNamespaceOID && old.OID != FirstDatabaseOID):
				n.OID = old.OID
			default:
				r.fail(0, errcode.DuplicateSchema, "the database or schema \"%s\" would be stored together with \"%s\"", n.Name, old.Name).WithHint(useNewCluster)
			}
			oids[dumped] = n.OID
			add(r.defineNamespace("", n))
		}
	})
}

// fits reports whether a definition from a dump is one that the planner could have made.
func (n *Namespace) fits(all *Namespaces) bool {
	parent := all.ByOID(n.Database)
	return n.Name != "" && n.Key != "" && BareName(n.Stored("")) == "" && !IsTemporary(n.Stored("")) && n.OID < 2*FirstNamespaceOID &&
		(n.Database == 0 || parent != nil && parent.Database == 0)
}

const useNewCluster = "Import the dump into a new cluster, or use pg_dump."

// RestoreTypes plans to create the user-defined types of a dump. Only enums can get other numbers if theirs are taken: other
// definitions, and row values, contain object ids.
func (s *Schema) RestoreTypes(definitions []string) (*Plan, error) {
	return restore(s, definitions, ReadUserType, func(r *resolver, list []*UserType, add func(*Plan)) {
		shift := int64(0)
		if s.Types != nil && len(s.Types.List) > 0 && len(list) > 0 {
			shift = max(0, s.Types.Next-list[0].Number)
		}
		for _, t := range list {
			if other := cmp.Or(r.schema.Types.Named(t.Name), r.schema.Types.Keyed(t.Key)); other != nil {
				r.fail(0, errcode.DuplicateObject, "type \"%s\" already exists", BareName(other.Name))
			} else if t.Key == "" || t.Number < 0 {
				r.fail(0, errcode.InvalidTextRepresentation, "the definition of the type \"%s\" is not valid", BareName(t.Name)).WithHint("Make the dump again.")
			} else if shift > 0 && t.Kind != EnumType {
				r.unsupported(0, "importing the type \"%s\" into a cluster that has other types", BareName(t.Name)).WithHint(useNewCluster)
			}
			t.Number += shift
			for i := range t.Labels {
				t.Labels[i].Number += shift
			}
			add(r.defineType("", t))
		}
	})
}

// RestoreRoutines plans to create the routines of a dump, and their triggers. They keep their keys, by which views call them.
func (s *Schema) RestoreRoutines(definitions []string) (*Plan, error) {
	return restore(s, definitions, ReadRoutineDefinition, func(r *resolver, list []RoutineDefinition, add func(*Plan)) {
		for _, d := range list {
			if f := d.Routine; !d.fits(r.schema) {
				r.fail(0, errcode.InvalidFunctionDefinition, "the definition of a function or trigger is not valid").WithHint("Make the dump again.")
			} else if f != nil && (r.sameRoutine(f) != nil || r.schema.Routines.Keyed(f.Key) != nil) {
				r.fail(0, errcode.DuplicateFunction, "function \"%s\" already exists", BareName(f.Name)).WithHint(useNewCluster)
			}
			d.Number = max(d.Number, r.schema.Routines.Last()+1)
			add(r.defineRoutines("", d))
		}
	})
}

// fits reports whether a definition from a dump is one that the planner could have made.
func (d RoutineDefinition) fits(s *Schema) bool {
	f := d.Routine
	return (f == nil) != (d.Trigger == nil) && !d.IsTemporary() && !IsTemporary(d.storedName()) && s.Namespaces.Of(d.storedName()) != nil &&
		(f == nil || f.Key != "" && f.Volatility != "" && f.Parallel != "")
}
