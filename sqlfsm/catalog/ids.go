package catalog

// Constraints and their indexes have no stored object ids. Each has a place in its relation, and its id is made of
// that and the relation's id.
const (
	places        = 256
	sequencePlace = places - 1 // of a column that SQLite numbers
)

// constraintPlaces has the first and the last place for each kind of constraint, in the order in which CREATE TABLE makes them in
// PostgreSQL.
var constraintPlaces = map[byte][2]int{'c': {0, 99}, 'p': {100, 100}, 'u': {101, 149}, 'f': {150, 249}}

// constraintPlace returns the place of the table's constraint i, or places if there is none left. It changes when an earlier
// constraint of the same kind is dropped.
func (t *table) constraintPlace(i int) int {
	kind := t.def.Constraints[i].Kind
	place, last := constraintPlaces[kind][0], constraintPlaces[kind][1]
	for j := range i {
		place += count(t.def.Constraints[j].Kind == kind)
	}
	if place > last {
		return places
	}
	return place
}

// ownOID returns the object id of what has a place in a relation, or of its index.
//
// The numbers are enough for the first 6 million objects of a database. Others get ids that are only valid for this version of
// the schema.
func (f *filler) ownOID(t *table, place int, index bool) int64 {
	const base, last = 1 << 30, 6_000_000
	if place >= places || t.OID > last {
		f.others++
		return 1<<32 - f.others
	}
	return base + int64(t.OID)*2*places + int64(place+count(index)*places)
}
