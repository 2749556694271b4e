package pgfunc

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// Sequences are the sequences of the database. A sequence is identified by its key (sqlplan.Sequence).
type Sequences interface {
	// Next returns the next number of a sequence.
	Next(key string) (int64, error)
	// Set makes n the last number or, if called is false, the next one.
	Set(key string, n int64, called bool) error
	// Drawn returns the number that the command has got last from a sequence, or from any if key is "". ok is false if it has
	// got none.
	Drawn(key string) (n int64, ok bool)
	// Find returns the key of the sequence with a name, or with an object id.
	Find(name string, oid int64) (key string, err error)
}

// SequenceContext is a Context with sequences. Those of queries have none.
type SequenceContext interface {
	Context
	Sequences() Sequences
}

// sequenceFunctions are called by what the planner makes of nextval() and the like.
var sequenceFunctions = []entry{
	{"quorate_nextval(text) int8 = nextval; volatile level1", nextval},
	{"quorate_setval(text, int8, bool) int8 = setval; volatile level1", setval},
	{"quorate_currval(text, text, text) int8 = currval; volatile null level1", currval},
	{"quorate_lastval(text) int8 = lastval; volatile null level1", lastval},
	{"quorate_stored_names(text, text) text = q_stored_names; level1", storedNames},
	{"quorate_sequence(text) text = q_sequence; volatile level1", sequenceNamed},
}

// sequencesOf returns the sequences of a command, nil in a query.
func sequencesOf(ctx Context) Sequences {
	if c, ok := ctx.(SequenceContext); ok {
		return c.Sequences()
	}
	return nil
}

// sequenceSteps is the cost of a call.
const sequenceSteps = 4

func changedSequences(ctx Context) (Sequences, error) {
	s := sequencesOf(ctx)
	if s == nil {
		return nil, errcode.Newf(errcode.FeatureNotSupported, "sequences cannot be changed here")
	}
	return s, ctx.Spend(sequenceSteps)
}

func nextval(ctx Context, args []value.Value) (value.Value, error) {
	s, err := changedSequences(ctx)
	if err != nil {
		return value.Value{}, err
	}
	n, err := s.Next(args[0].Text())
	return value.Int(n), err
}

func setval(ctx Context, args []value.Value) (value.Value, error) {
	s, err := changedSequences(ctx)
	if err != nil {
		return value.Value{}, err
	}
	return args[1], s.Set(args[0].Text(), args[1].Int(), args[2].Int() != 0)
}

// SessionNumbers are the numbers that a session has got from sequences, by their keys. Their JSON form is an argument of currval() and
// lastval().
type SessionNumbers struct {
	Numbers map[string]SessionNumber `json:"numbers,omitempty"`
	Last    string                   `json:"last,omitempty"` // the key of the sequence that nextval() was called for last
}

// SessionNumber is the last number that a session has got from a sequence.
type SessionNumber struct {
	Name   string `json:"name"` // of the sequence
	Number int64  `json:"number"`
}

func readNumbers(v value.Value) (n SessionNumbers) {
	if !v.IsNull() {
		_ = json.Unmarshal(v.Bytes(), &n) // pgwire has written it
	}
	return n
}

// currval implements currval(key, name, session's numbers). The key is NULL if the planner does not know it.
func currval(ctx Context, args []value.Value) (value.Value, error) {
	if args[1].IsNull() {
		return value.Value{}, nil
	}
	session := readNumbers(args[2])
	key, s := args[0].Text(), sequencesOf(ctx)
	switch {
	case !args[0].IsNull():
	case s != nil:
		found, err := sequenceNamed(ctx, args[1:2])
		if err != nil {
			return value.Value{}, err
		}
		key = found.Text()
	default:
		_, names := candidates(args[1].Text())
		for _, name := range slices.Backward(names) {
			for k, n := range session.Numbers {
				if strings.EqualFold(n.Name, name) {
					key = k
				}
			}
		}
	}
	if s != nil {
		if n, ok := s.Drawn(key); ok {
			return value.Int(n), nil
		}
	}
	if n, ok := session.Numbers[key]; ok {
		return value.Int(n.Number), nil
	}
	written, _ := candidates(args[1].Text())
	return fail(errcode.ObjectNotInPrerequisiteState, "currval of sequence \"%s\" is not yet defined in this session", written)
}

// lastval implements lastval(session's numbers).
func lastval(ctx Context, args []value.Value) (value.Value, error) {
	if s := sequencesOf(ctx); s != nil {
		if n, ok := s.Drawn(""); ok {
			return value.Int(n), nil
		}
	}
	session := readNumbers(args[0])
	if n, ok := session.Numbers[session.Last]; ok {
		return value.Int(n.Number), nil
	}
	return fail(errcode.ObjectNotInPrerequisiteState, "lastval is not yet defined in this session")
}

// sequenceNamed returns the key of a sequence whose name, or object id, is known only when the statement runs.
func sequenceNamed(ctx Context, args []value.Value) (value.Value, error) {
	s, err := changedSequences(ctx)
	if err != nil {
		return value.Value{}, err
	}
	var key string
	if args[0].Kind() == value.Integer {
		key, err = s.Find("", args[0].Int())
	} else {
		written, names := candidates(args[0].Text())
		if len(names) == 0 {
			return fail(errcode.UndefinedTable, "relation \"%s\" does not exist", written)
		}
		for _, name := range names {
			if key, err = s.Find(name, 0); err == nil {
				break
			}
		}
	}
	return value.String(key), err
}
