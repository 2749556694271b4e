package pgcompare

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// Answer is what a server says to a statement, in a form that can be compared and stored.
type Answer struct {
	Code    string   // SQLSTATE, "" if the statement has succeeded
	Message string   // of the error; it is not compared
	Columns []string // name and type of each column
	Rows    []string
}

// notSupported is the SQLSTATE with which Quorate refuses what it does not have.
const notSupported = "0A000"

// overLimit is the SQLSTATE for a value that is too large. Quorate's limits are lower than PostgreSQL's.
const overLimit = "54000"

// Ask sends a statement and reads the whole answer. Parameters are sent as texts, without types.
func Ask(ctx context.Context, c *pgconn.PgConn, sql string, parameters ...string) (*Answer, error) {
	values := make([][]byte, len(parameters))
	for i, p := range parameters {
		values[i] = []byte(p)
	}
	result := c.ExecParams(ctx, sql, values, nil, nil, nil).Read()
	a := &Answer{}
	var refused *pgconn.PgError
	if errors.As(result.Err, &refused) {
		a.Code, a.Message = refused.Code, refused.Message
		return a, nil
	}
	if result.Err != nil {
		return nil, fmt.Errorf("%s: %w", sql, result.Err)
	}
	for _, f := range result.FieldDescriptions {
		a.Columns = append(a.Columns, f.Name+" "+strconv.Itoa(int(f.DataTypeOID))+" "+strconv.Itoa(int(f.TypeModifier)))
	}
	for _, row := range result.Rows {
		var b strings.Builder
		for i, v := range row {
			if i > 0 {
				b.WriteString(" | ")
			}
			switch {
			case v == nil:
				b.WriteString("NULL")
			case string(v) == "-0":
				b.WriteString(`"0"`) // SQLite has no negative zero
			default:
				b.WriteString(strconv.Quote(string(v)))
			}
		}
		a.Rows = append(a.Rows, b.String())
	}
	return a, nil
}

// Refused reports whether the statement is not supported.
func (a *Answer) Refused() bool { return a.Code == notSupported }

// Equal reports whether the answers are the same but for the text of an error.
func (a *Answer) Equal(b *Answer) bool {
	return a.Code == b.Code && strings.Join(a.Columns, "\n") == strings.Join(b.Columns, "\n") && strings.Join(a.Rows, "\n") == strings.Join(b.Rows, "\n")
}

// String returns the answer in one line.
func (a *Answer) String() string {
	if a.Code != "" {
		return a.Code + " " + a.Message
	}
	return fmt.Sprintf("%s: %.1000s", strings.Join(a.Columns, ", "), strings.Join(a.Rows, "; "))
}
