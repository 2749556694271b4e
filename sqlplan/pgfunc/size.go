package pgfunc

import (
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgnum"
)

// sizeUnits are those of pg_size_pretty() and pg_size_bytes(). Each is 1024 times the one before.
var sizeUnits = []string{"bytes", "kB", "MB", "GB", "TB", "PB"}

// prettySize chooses the first unit in which the number is below 10240.
func prettySize(ctx Context, args []value.Value) (value.Value, error) {
	size, err := decimalArg(ctx, args[0])
	shown, unit := size, 0
	for ; err == nil && unit+1 < len(sizeUnits) && shown.Abs().Compare(pgnum.Int(10240)) >= 0; unit++ {
		bytes := int64(1024) << (10 * unit)
		if shown, err = size.Add(pgnum.Int(bytes / 2 * int64(size.Sign()))); err == nil {
			shown, err = shown.Quotient(pgnum.Int(bytes))
		}
	}
	return value.String(shown.String() + " " + sizeUnits[unit]), err
}

func sizeInBytes(ctx Context, args []value.Value) (value.Value, error) {
	text := strings.TrimSpace(args[0].Text())
	number := strings.TrimRightFunc(text, unicode.IsLetter)
	unit := slices.IndexFunc(sizeUnits, func(u string) bool { return number == text || strings.EqualFold(u, text[len(number):]) })
	size, err := pgnum.Parse([]byte(number))
	if unit < 0 || errors.Is(err, pgnum.ErrSyntax) {
		return fail(errcode.InvalidParameterValue, `invalid size: "%s"`, args[0].Text())
	}
	if err == nil {
		size, err = size.Mul(pgnum.Int(1 << (10 * unit)))
	}
	if _, err := decimalResult(ctx, size, err); err != nil {
		return value.Value{}, err
	}
	if n, ok := size.Int64(); ok {
		return value.Int(n), nil
	}
	return errOutOfRange()
}
