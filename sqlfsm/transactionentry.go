package sqlfsm

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// The entry of an interactive transaction has what it has done, not its statements, because they could do something else
// when it is applied: other transactions have committed meanwhile. After the header come the number of the transaction,
// and parts in the order in which they are carried out:
//
//	rows:       uvarint count of tables, each: name | definition 8; uvarint count of changes, each as rowChange.append writes it
//	statement:  time 8 | PRNG seed 32 | DDL, as in other commands
//	identified: uvarint TransactionID.Since; the client may ask for the outcome
//	reads:      for SERIALIZABLE, a list with the index of the snapshot, and the list of the tables that were read
//	notifications:  uvarint count; each: uvarint process id | channel | payload
//	pieces:     uvarint count of the pieces whose parts come here (pieces.go)
//
// The header has the version of the schema that the transaction has used. If that is not the present one, DDL is refused,
// and tables must be defined as before.

// The kinds of part.
const (
	partRows byte = iota + 1
	partStatement
	partReads
	partIdentified
	partNotifications
	partPieces
)

// transactionPart is one part: rows, or a statement. Its notifications come after all parts.
type transactionPart struct {
	rows      rowStates
	statement *sqlplan.Bound
	defined   *publishedSchema // by the statement
	whole     *sqlplan.Plan    // of which the statement is the first DDL, or nil
	base      uint64           // the version of the database's schema on which it has defined that
	temporary bool             // the statement defines temporary relations,
	firstID   int64            // whose object ids begin here
	// micros and seed are the statement's time and PRNG seed. It may write rows, which later parts change.
	micros   int64
	seed     [32]byte
	notified notifications
}

// append appends the encoded part to an entry.
func (p *transactionPart) append(dst []byte) []byte {
	if p.temporary {
		return dst
	}
	if p.statement != nil {
		dst = binary.BigEndian.AppendUint64(append(dst, partStatement), uint64(p.micros))
		return appendStatement(append(dst, p.seed[:]...), p.statement)
	}
	changes := slices.DeleteFunc(p.rows.changes(), func(c tableChange) bool { return sqlplan.IsTemporary(c.table.name) })
	if len(changes) == 0 {
		return dst
	}
	var names []byte
	numbers := make(map[*rowTable]int)
	for i := range changes {
		t := changes[i].table
		if _, known := numbers[t]; !known {
			numbers[t] = len(numbers)
			names = binary.BigEndian.AppendUint64(appendText(names, t.name), t.definition)
		}
	}
	dst = append(binary.AppendUvarint(append(dst, partRows), uint64(len(numbers))), names...)
	dst = binary.AppendUvarint(dst, uint64(len(changes)))
	for i := range changes {
		dst = changes[i].append(dst, numbers[changes[i].table])
	}
	return dst
}

// tableChange is a change with its table.
type tableChange struct {
	rowChange
	table *rowTable
}

// changes returns the changes in the order in which they are carried out.
func (s *rowStates) changes() []tableChange {
	list := make([]tableChange, 0, len(s.list))
	for _, r := range s.list {
		t := s.tables[r.name.table]
		if c, ok := r.change(t); ok {
			list = append(list, tableChange{c, t})
		}
	}
	slices.SortStableFunc(list, func(a, b tableChange) int { return cmp.Compare(a.kind, b.kind) })
	return list
}

// runTransaction carries out the parts of a transaction's entry, and reports whether there was DDL among them. An
// *errcode.Error is the transaction's, any other error the node's.
func (f *FSM) runTransaction(e *Entry, r *Result) (defined bool, err error) {
	d := &f.decoder
	d.data, d.err = e.Data[headerBytes:], nil
	id := TransactionID{Session: r.Header.Session, Number: d.uvarint()}
	f.rows.moved = nil
	f.highest = false
	return f.runParts(e, r, d, id)
}

// runParts is runTransaction for the parts in the entry or in its pieces.
func (f *FSM) runParts(e *Entry, r *Result, d *decoder, id TransactionID) (defined bool, err error) {
	f.budget.reset()
	same := r.Header.SchemaVersion == f.meta.schemaVersion
	for len(d.data) > 0 && d.err == nil && err == nil {
		switch d.byte() {
		case partPieces:
			count := d.uvarint()
			if d != &f.decoder || f.meta.level < feature.ClockReset {
				d.fail()
				break
			}
			err = f.runPieces(pieceOwner(&r.Header, id.Number), count, func(parts []byte) error {
				more, err := f.runParts(e, r, &decoder{data: parts}, id)
				defined = defined || more
				return err
			})
		case partRows:
			err = f.applyRows(d, same)
			if err == nil && f.highest {
				err = errHighestRowID()
			}
		case partIdentified:
			if id.Since = d.uvarint(); d.err == nil {
				err = f.noteCommit(e, id)
			}
		case partReads:
			err = f.checkReads(d, same)
		case partStatement:
			var s statement
			micros, seed := int64(d.uint64()), d.seed()
			d.next(&s)
			switch {
			case d.err != nil:
			case !same:
				err = errcode.Newf(errcode.SerializationFailure, "could not serialize access due to a concurrent change of the schema")
			default:
				defined = true
				f.writer.setClock(micros)
				f.writer.random.Seed(seed)
				var result value.Result
				err = f.runStatement(&s, &result, false, false)
				f.changes.table = 0
			}
		case partNotifications:
			err = f.applyNotifications(d)
		default:
			d.fail()
		}
	}
	if d.err != nil {
		return defined, d.err
	}
	return defined, err
}

// applyRows carries out one part with rows. same: the schema is that of the transaction.
func (f *FSM) applyRows(d *decoder, same bool) error {
	tables := make([]*rowTable, d.count(1+8))
	for i := range tables {
		name, definition := string(d.bytes()), d.uint64()
		if d.err != nil {
			return d.err
		}
		if !same && f.writer.schema.definition(name) != definition {
			return errcode.Newf(errcode.SerializationFailure, `could not serialize access due to a concurrent change of table "%s"`, name)
		}
		var err error
		if tables[i], err = f.rowTable(name); err != nil {
			return err
		}
	}
	left := d.count(1)
	return f.changeRows(func(c *rowChange) (*rowTable, error) {
		if left == 0 {
			return nil, d.err
		}
		if err := f.ctx.Err(); err != nil {
			return nil, err
		}
		left--
		before := c.kind
		i := d.change(c)
		if d.err == nil && (i >= len(tables) || c.kind < before || !tables[i].accepts(c)) {
			d.fail()
		}
		if d.err != nil {
			return nil, fmt.Errorf("%w: a changed row", d.err)
		}
		return tables[i], nil
	})
}

// accepts reports whether a decoded change can be one of the table's.
func (t *rowTable) accepts(c *rowChange) bool {
	for _, i := range c.columns {
		if i >= len(t.columns) || t.columns[i] == "" {
			return false
		}
	}
	if c.kind < rowInsert && len(c.key) != len(t.key) {
		return false
	}
	written := 0
	for _, name := range t.columns {
		if name != "" {
			written++
		}
	}
	return c.kind < rowInsert || len(c.values) == written
}
