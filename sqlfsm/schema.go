package sqlfsm

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// schemaChanging is the value of schemaGate.visible while a schema change is being committed.
const schemaChanging = math.MaxUint64

// schemaGate prevents a reader from running a plan on another version of the schema. A reader compares visible with its
// plan's version before its transaction begins and after its first read. If it was equal both times, no schema change was
// committed in between, because visible is schemaChanging from before such a commit until the new schema is published.
type schemaGate struct {
	visible  atomic.Uint64 // the version that a new transaction sees
	changing sync.RWMutex  // held while visible is schemaChanging
}

func (g *schemaGate) shut() {
	g.changing.Lock()
	g.visible.Store(schemaChanging)
}

func (g *schemaGate) open() { g.changing.Unlock() }

// version returns the visible version. It waits for a change that is being committed.
func (g *schemaGate) version() uint64 {
	v := g.visible.Load()
	if v == schemaChanging {
		g.changing.RLock()
		defer g.changing.RUnlock()
		v = g.visible.Load()
	}
	return v
}

// publishedSchema is the schema that planners and readers use.
type publishedSchema struct {
	schema *sqlplan.Schema
	table  *schemaTable
}

// publishSchema makes the writer's schema visible to planners and readers.
func (f *FSM) publishSchema() error {
	before := f.published.Load()
	if before == nil {
		before = &publishedSchema{schema: &sqlplan.Schema{}, table: &schemaTable{}}
	}
	schema, err := f.writer.describeSchema(before, f.writer.schema, f.retyped)
	if err != nil {
		return fmt.Errorf("read the schema: %w", err)
	}
	clear(f.retyped)
	f.sequences.Definitions(schema)
	schema.Version, schema.Level = f.meta.schemaVersion, f.meta.level
	f.published.Store(&publishedSchema{schema, f.writer.schema})
	f.gate.visible.Store(schema.Version)
	return nil
}

// changeTypes updates the type table, the table of comments and the sequences for a statement.
func (x *executor) changeTypes(s *statement) error {
	for i := range s.types {
		switch s.types[i].Op {
		case sqlplan.ReplaceDeclaration, sqlplan.ReplaceTable, sqlplan.RenameIndex:
			if err := x.replace(&s.types[i]); err != nil {
				return err
			}
			continue
		case sqlplan.DefineSequence, sqlplan.DropSequence:
			if err := cmp.Or(x.changeSequence(&s.types[i]), x.moveSequenceComments()); err != nil {
				return err
			}
			continue
		case sqlplan.DefineNamespace:
			if err := x.changeNamespace(&s.types[i]); err != nil {
				return err
			}
			continue
		case sqlplan.DefineRoutine:
			if err := x.changeRoutine(&s.types[i]); err != nil {
				return err
			}
			continue
		case sqlplan.DefineType, sqlplan.DropType:
			if err := x.changeUserType(&s.types[i]); err != nil {
				return err
			}
			continue
		}
		if s.types[i].Op >= sqlplan.CommentOnRelation {
			if err := x.changeComment(&s.types[i]); err != nil {
				return err
			}
			continue
		}
		x.retyped[sqlplan.FoldName(s.types[i].Relation)] = true
		x.retyped[sqlplan.FoldName(s.types[i].NewName)] = true
		if err := x.changeType(&s.types[i]); err != nil {
			return err
		}
		x.followOwner(&s.types[i])
		if err := x.moveSequenceComments(); err != nil {
			return err
		}
	}
	return nil
}

func (x *executor) changeType(t *sqlplan.TypeChange) error {
	relation, column, name := value.String(t.Relation), value.String(t.Column), value.String(t.NewName)
	switch t.Op {
	case sqlplan.SetType:
		typeName := x.writer.schema.types.StoredTypeName(t.Type.OID)
		if typeName == "" {
			return errcode.Newf(errcode.UndefinedObject, "there is no type with OID %d", t.Type.OID)
		}
		return x.runOwn(x.own.setType, relation, column, value.String(typeName), value.Int(int64(t.Type.Mod)))
	case sqlplan.DropRelation:
		return x.runOwn(x.own.dropRelation, relation)
	case sqlplan.RenameRelation:
		return x.runOwn(x.own.renameRelation, relation, name)
	case sqlplan.DropColumn:
		return errors.Join(x.runOwn(x.own.dropColumn, relation, column), x.describeColumn(relation, column, value.String("")))
	case sqlplan.RenameColumn:
		return errors.Join(x.runOwn(x.own.renameColumn, relation, column, name), x.describeColumn(relation, column, name))
	}
	return fmt.Errorf("%w: type change %d", errMalformed, t.Op)
}
