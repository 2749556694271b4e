package pgtype

import (
	"bytes"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// CIText is the type of the extension citext: a text that is compared in lower case. PostgreSQL has no fixed object id for it.
const CIText uint32 = 16300

var _ = define(&Definition{
	OID: CIText, Array: CIText + 1, Size: -1, Name: "citext", Since: feature.ClockReset,
	Parse: func(_ Type, text []byte) (value.Value, error) { return parseString(Of(Text), text, false) },
	Key:   func(dst, stored []byte) []byte { return append(append(dst, bytes.ToLower(stored)...), 0) },
	Folds: true,
	Casts: []DefinedCast{
		{From: CIText, To: Text, Context: ImplicitCast},
		{From: CIText, To: Varchar, Context: ImplicitCast},
		{From: Text, To: CIText, Context: AssignmentCast},
		{From: Varchar, To: CIText, Context: AssignmentCast},
		{From: BPChar, To: CIText, Context: AssignmentCast},
	},
})
