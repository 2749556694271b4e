package sqlfsm

import (
	"encoding/binary"
	"fmt"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// A large transaction sends its encoded parts ahead of its COMMIT, cut into pieces. Commands of KindPiece store these in a table, so
// that they survive restarts and are in snapshots. The entry of the COMMIT carries them out and deletes them. If it fails or is never
// proposed, the node sends a piece without data, which deletes them too. So does the end of the node's session.
//
// After the header of such a command come: uvarint transaction | uvarint number of the piece | 1: it ends a part | data.

// createPieces creates the table of pieces. The text must not change: see createScript.
const createPieces = `
CREATE TABLE main._quorate_pieces (
  entry INTEGER PRIMARY KEY, -- its index
  node INTEGER NOT NULL,
  session INTEGER NOT NULL, -- of the node
  number INTEGER NOT NULL, -- of the transaction
  piece INTEGER NOT NULL, -- from 0
  ends INTEGER NOT NULL, -- whether data ends with the end of a part
  data BLOB NOT NULL
) STRICT;
`

// pieceBytes is the greatest size of a piece.
const pieceBytes = 4 << 20

// Piece is a piece of a transaction. The zero Piece deletes the others.
type Piece struct {
	number uint64
	ends   bool
	data   []byte
}

// AppendPiece appends an encoded command with a piece of a transaction to dst.
func AppendPiece(dst []byte, h *Header, transaction uint64, p Piece) []byte {
	own := *h
	own.Kind = KindPiece
	dst = binary.AppendUvarint(binary.AppendUvarint(appendHeader(dst, &own), transaction), p.number)
	return append(append(dst, byte(value.Bool(p.ends).Int())), p.data...)
}

// Encode encodes the transaction's changes for AppendTransaction. If they are too large for one entry, it calls send for pieces of
// them, which must be applied first. The transaction has no savepoints any more.
func (t *Transaction) Encode(send func(Piece) error) error {
	t.Release(1)
	var data []byte
	for p := range t.parts() {
		loaded := *p
		rows, err := p.rows.load()
		if err != nil {
			return err
		}
		loaded.rows = *rows
		if data = loaded.append(data); len(data) < pieceBytes/2 {
			continue
		}
		for rest := data; len(rest) > 0; t.pieces++ {
			n := min(len(rest), pieceBytes)
			if err := send(Piece{t.pieces, n == len(rest), rest[:n]}); err != nil {
				return err
			}
			rest = rest[n:]
		}
		data = data[:0]
	}
	t.encoded = data
	return nil
}

// storePiece applies a command of KindPiece.
func (f *FSM) storePiece(e *Entry, r *Result) (defined bool, err error) {
	d := decoder{data: e.Data[headerBytes:]}
	transaction, piece, ends := d.uvarint(), d.uvarint(), d.byte()
	if d.err != nil || f.meta.level < feature.ClockReset {
		return false, fmt.Errorf("%w: a piece of a transaction", errMalformed)
	}
	owner := pieceOwner(&r.Header, transaction)
	if len(d.data) == 0 {
		return false, f.writer.query("DELETE"+ownedPieces, nil, owner...)
	}
	return false, f.writer.query("INSERT INTO main._quorate_pieces VALUES (?4, ?1, ?2, ?3, ?5, ?6, ?7)", nil,
		append(owner, value.Int(int64(e.Index)), value.Int(int64(piece)), value.Bool(ends != 0), value.BlobBytes(d.data))...)
}

// ownedPieces selects the pieces of a pieceOwner.
const ownedPieces = " FROM main._quorate_pieces WHERE node = ?1 AND session = ?2 AND number = ?3"

func pieceOwner(h *Header, transaction uint64) []value.Value {
	return []value.Value{value.Int(int64(h.Node)), value.Int(int64(h.Session)), value.Int(int64(transaction))}
}

// runPieces calls run with the parts in a transaction's pieces, of which there must be count, and deletes these.
func (f *FSM) runPieces(owner []value.Value, count uint64, run func(parts []byte) error) error {
	var entries []value.Value
	err := f.writer.query("SELECT entry"+ownedPieces+" ORDER BY piece", func(row []value.Value) { entries = append(entries, row[0]) }, owner...)
	if err != nil {
		return err
	}
	if uint64(len(entries)) != count {
		return errcode.Newf(errcode.SerializationFailure, "the transaction was ended before its COMMIT was applied").WithHint("Repeat the transaction.")
	}
	var parts []byte
	for _, entry := range entries {
		ends := false
		err := f.writer.query("SELECT ends, data FROM main._quorate_pieces WHERE entry = ?1", func(row []value.Value) {
			ends, parts = row[0].Int() != 0, append(parts, row[1].Bytes()...)
		}, entry)
		if err == nil && ends {
			err, parts = run(parts), nil
		}
		if err != nil {
			return err
		}
	}
	return f.writer.query("DELETE"+ownedPieces, nil, owner...)
}

// dropAbandonedPieces deletes the pieces of node sessions that have ended.
func (f *FSM) dropAbandonedPieces() error {
	if f.meta.level < feature.ClockReset {
		return nil
	}
	var entries []value.Value
	err := f.writer.query("SELECT entry, node, session FROM main._quorate_pieces ORDER BY entry", func(row []value.Value) {
		if !f.nodes.Registered(uint64(row[1].Int()), uint64(row[2].Int())) {
			entries = append(entries, row[0])
		}
	})
	for i := 0; i < len(entries) && err == nil; i++ {
		err = f.writer.query("DELETE FROM main._quorate_pieces WHERE entry = ?1", nil, entries[i])
	}
	return err
}
