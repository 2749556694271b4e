package sqlplan

import "github.com/quorate/quorate/internal/errcode"

// These are the methods of Schema for callers that name no row types of tables.

func (l *UserTypes) named(err *errcode.Error) *errcode.Error { return (&Schema{Types: l}).named(err) }
func (l *UserTypes) columnName(name string) string           { return (&Schema{Types: l}).columnName(name) }

func (l *UserTypes) nameTypes(text, schema string) string {
	return (&Schema{Types: l}).nameTypes(text, schema)
}
