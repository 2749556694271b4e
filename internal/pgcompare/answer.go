package pgcompare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

// Answer is what a server says to a statement, in a form that can be compared and stored.
type Answer struct {
	Code    string // SQLSTATE, "" if the statement has succeeded
	Message string // of the error; it is not compared
	Columns []Column
	Rows    [][]string // values in quotes, or NULL
}

// Column describes a column of an answer.
type Column struct {
	Name     string
	Type     uint32
	Modifier int32
}

// timedOut is the SQLSTATE for statement_timeout.
const timedOut = "57014"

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
	// The description of a portal would depend on which constants PostgreSQL has folded.
	described, err := c.Prepare(ctx, "", sql, nil)
	result := &pgconn.Result{Err: err}
	if err == nil {
		result = c.ExecPrepared(ctx, "", values, nil, nil).Read()
	}
	a := &Answer{}
	var refused *pgconn.PgError
	if errors.As(result.Err, &refused) {
		a.Code, a.Message = refused.Code, refused.Message
		return a, nil
	}
	if result.Err != nil {
		return nil, fmt.Errorf("%s: %w", sql, result.Err)
	}
	for _, f := range described.Fields {
		a.Columns = append(a.Columns, Column{f.Name, f.DataTypeOID, f.TypeModifier})
	}
	for _, row := range result.Rows {
		texts := make([]string, len(row))
		for i, v := range row {
			if texts[i] = strconv.Quote(string(v)); v == nil {
				texts[i] = "NULL"
			}
		}
		a.Rows = append(a.Rows, texts)
	}
	return a, nil
}

// Refused reports whether the statement is not supported.
func (a *Answer) Refused() bool { return a.Code == notSupported }

// Equal reports whether the answers are the same but for the text of an error.
func (a *Answer) Equal(b *Answer) bool {
	return a.Code == b.Code && slices.Equal(a.Columns, b.Columns) && slices.EqualFunc(a.Rows, b.Rows, slices.Equal)
}

// String returns the answer in one line.
func (a *Answer) String() string {
	if a.Code != "" {
		return a.Code + " " + a.Message
	}
	return fmt.Sprintf("%v: %.1000s", a.Columns, a.Rows)
}
