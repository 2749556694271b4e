package catalog

import _ "embed"

//go:embed derived.sql
var derivedSQL string

// derive inserts the rows that follow from those of other catalogues.
func (f *filler) derive() { f.exec(derivedSQL) }
