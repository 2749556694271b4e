package sqlite

import (
	"fmt"
	"unsafe"

	"github.com/quorate/quorate/internal/value"

	lib "modernc.org/sqlite/lib"
)

// Violation is what violates a NOT NULL, CHECK, UNIQUE or PRIMARY KEY constraint, as far as it is known.
type Violation struct {
	// Row is the new row, by column. It is nil in tables WITHOUT ROWID or with virtual columns, and for a CHECK in an upsert.
	Row []value.Value
	// Key has the values that another row has.
	Key []value.Value
}

// violation returns what violates a constraint. The running statement fails at the instruction at.
//
// Whatever SQLite checks before it writes a row, the row is in the registers from which OP_Insert takes it
// (sqlite3GenerateConstraintChecks in insert.c).
func (c *Conn) violation(rc int32, at int) (found Violation) {
	v := c.failing(at)
	if v == nil {
		return found
	}
	found.Key = violatingKey(v, at, rc)
	var insert *lib.TVdbeOp
	for i := at + 1; i < int(v.FnOp); i++ {
		op := opAt(v, i)
		if op.Fopcode != lib.OP_Insert || op.Fp4type != lib.P4_TABLE || !isNewRow(v, at, rc, op) {
			continue
		}
		if insert != nil { // of an upsert, which has one for the insertion and one for the update
			return found
		}
		insert = op
	}
	// A table WITHOUT ROWID has an OP_Insert only for the preupdate hook, with other registers.
	if insert == nil || tableOf(insert).FtabFlags&(lib.TF_HasVirtual|lib.TF_WithoutRowid) != 0 {
		return found
	}
	found.Row = make([]value.Value, tableOf(insert).FnNVCol)
	for i := range found.Row {
		register := insert.Fp3 + 1 + int32(i)
		if i == int(tableOf(insert).FiPKey) {
			register = insert.Fp3
		}
		found.Row[i] = memValue(memAt(v.FaMem, uintptr(register)))
	}
	return found
}

// violatingKey returns the values for which the instruction before has found another row.
func violatingKey(v *lib.TVdbe, at int, rc int32) []value.Value {
	if code := Code(rc); code != ConstraintUnique && code != ConstraintPrimaryKey && code != ConstraintRowID {
		return nil
	}
	for i := at - 1; i >= 0; i-- {
		op, n := opAt(v, i), 1
		switch op.Fopcode {
		case lib.OP_NoConflict:
			n = int(*(*int32)(unsafe.Pointer(&op.Fp4)))
		case lib.OP_NotExists:
		default:
			continue
		}
		key := make([]value.Value, n)
		for k := range key {
			key[k] = memValue(memAt(v.FaMem, uintptr(op.Fp3)+uintptr(k)))
		}
		return key
	}
	return nil
}

// failing returns the program of the statement that fails at an instruction.
func (c *Conn) failing(at int) *lib.TVdbe {
	for next := c.internals().FpVdbe; next != 0; {
		v := (*lib.TVdbe)(unsafe.Pointer(next))
		if next = v.FpVNext; v.FeVdbeState != lib.VDBE_RUN_STATE || at >= int(v.FnOp) {
			continue
		}
		if op := opAt(v, at).Fopcode; op == lib.OP_Halt || op == lib.OP_HaltIfNull {
			return v
		}
	}
	return nil
}

// isNewRow reports whether the constraint that fails at an instruction may be one of the row that insert writes.
func isNewRow(v *lib.TVdbe, at int, rc int32, insert *lib.TVdbeOp) bool {
	within := func(register int32) bool {
		return register >= insert.Fp3 && register <= insert.Fp3+int32(tableOf(insert).FnNVCol)
	}
	switch Code(rc) {
	case ConstraintNotNull:
		return opAt(v, at).Fopcode == lib.OP_HaltIfNull && within(opAt(v, at).Fp3)
	case ConstraintCheck:
		return true
	}
	for i := at - 1; i >= 0; i-- {
		switch op := opAt(v, i); op.Fopcode {
		case lib.OP_NotExists:
			return op.Fp3 == insert.Fp3
		case lib.OP_SCopy, lib.OP_IntCopy: // of the first column into the key
			return within(op.Fp1)
		case lib.OP_Insert, lib.OP_Delete:
			return false
		}
	}
	return false
}

func opAt(v *lib.TVdbe, i int) *lib.TVdbeOp {
	return (*lib.TVdbeOp)(unsafe.Pointer(v.FaOp + uintptr(i)*unsafe.Sizeof(lib.TVdbeOp{})))
}

func tableOf(op *lib.TVdbeOp) *lib.TTable {
	return (*lib.TTable)(unsafe.Pointer(*(*uintptr)(unsafe.Pointer(&op.Fp4))))
}

// memValue returns a copy of a register's value.
func memValue(m *lib.TMem) value.Value {
	switch flags := m.Fflags; {
	case flags&lib.MEM_Null != 0:
		return value.Value{}
	case flags&lib.MEM_Int != 0:
		return value.Int(*(*int64)(unsafe.Pointer(&m.Fu)))
	case flags&lib.MEM_IntReal != 0:
		return value.Float(float64(*(*int64)(unsafe.Pointer(&m.Fu))))
	case flags&lib.MEM_Real != 0:
		return value.Float(*(*float64)(unsafe.Pointer(&m.Fu)))
	case flags&lib.MEM_Str != 0:
		return value.TextBytes(bytesAt(m.Fz, m.Fn)).Clone()
	case flags&lib.MEM_Blob != 0:
		return value.BlobBytes(bytesAt(m.Fz, m.Fn)).Clone()
	}
	return value.Value{} // the register was never written
}

// failureAt returns the instruction at which a statement failed, from the message in SQLite's log.
func failureAt(message uintptr) (at int, ok bool) {
	_, err := fmt.Sscanf(goString(message), "statement aborts at %d:", &at)
	return at, err == nil
}
