package pgfunc

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Context gives a call access to its command. Each connection has one, which one goroutine uses at a time.
type Context interface {
	NowMicros() int64 // the command's time, in µs since 1970-01-01 UTC
	Uint64() uint64   // the command's next random number
	// Spend adds the cost of a call to that of its statement. A step is an instruction of SQLite's virtual machine,
	// about 25 ns. Calls spend before they do the work, and the same number on every node. An error means that the
	// statement has reached its limit, and is the result of the call.
	Spend(steps int) error
	// Limited reports whether the statement has a limit; queries have none. It does not affect results.
	Limited() bool
	// Expressions returns the last regular expression of the statement. A statement starts without one.
	Expressions() *Expressions
}

// Function is a signature of a function that users can call.
type Function struct {
	Name string // PostgreSQL's name, in lower case
	// Args are the types of the arguments; pgtype.Any accepts every type.
	Args []uint32
	// Variadic: the last of Args may be given any number of times, including 0.
	Variadic bool
	// Result is the type of the result; pgtype.Any means the type of the first argument that is declared as Any.
	Result uint32
	// Aggregate functions accept DISTINCT, ORDER BY, FILTER and OVER.
	Aggregate bool
	// Window functions need OVER.
	Window bool
	// SQLite is the function's name in SQLite.
	SQLite string
	// TypeArgs: the OIDs of the arguments' types follow the arguments. For example, concat() and to_json() must know
	// that a 1 is a boolean, because they format it differently.
	TypeArgs bool
	// TimeZone: the session's time zone is the last argument.
	TimeZone bool
	// Notifier: the process id of the session is the last argument.
	Notifier bool
	// Volatile: the result can change from call to call (random()) or from command to command (now()), so that indexes
	// and generated columns cannot use it.
	Volatile bool
	// Session: the function calls the client's session (Session), so only queries can use it. It is also Volatile.
	Session bool
	// Strict: the result is NULL if an argument is NULL.
	Strict bool
	// Since is the first feature level at which the planner uses the function.
	Since feature.Level
}

// Lookup returns the signatures of a function (in lower case) at a feature level. The caller must not change them.
func Lookup(name string, level feature.Level) []*Function { return byName[level][name] }

// Emitted returns the functions that are called by a name in SQLite. The caller must not change them.
func Emitted(name string) []*Function { return bySQLite[name] }

// Since returns the feature level that introduced a function, given its name in SQLite, in lower case.
func Since(name string) feature.Level { return implementedSince[name] }

// Implementation is a function to register with SQLite.
type Implementation struct {
	Name          string
	Args          int // -1: any number
	Deterministic bool
	// Impl computes the result. args are valid only during the call, as is the result, which may share their memory.
	// Errors are *errcode.Error.
	Impl func(ctx Context, args []value.Value) (value.Value, error)
}

// Implementations returns the functions to register on every connection, with SQLITE_UTF8 and SQLITE_INNOCUOUS. The
// caller must not change them.
func Implementations() []Implementation { return implementations }

var (
	byName          [feature.Newest + 1]map[string][]*Function
	bySQLite        = map[string][]*Function{}
	implementations []Implementation
	implemented     = map[[2]any]bool{} // by name and number of arguments
	// implementedSince has the levels of the functions added after the first release.
	implementedSince = map[string]feature.Level{}
)

type impl func(ctx Context, args []value.Value) (value.Value, error)

// entry is a row of the function tables. The signature reads
//
//	name(type, type…) result [= name in SQLite] [; flag …]
//
// An argument with … is variadic. The flags are aggregate, window, types (TypeArgs), zone (TimeZone), notifier, volatile, session,
// levelN (Since) and null (not Strict). Code is nil if SQLite has the function, or if an earlier row has the code.
//
// The result of a function must never change, because existing log entries, CHECKs and indexes call it. To correct a
// function, add a row with the same name and arguments, a level, and a new name in SQLite. From that level on it
// replaces the earlier row.
type entry struct {
	signature string
	code      impl
}

func init() {
	var declared []*Function
	for _, table := range [][]entry{
		textFunctions,
		patternFunctions,
		mathFunctions,
		decimalFunctions,
		releasedTimeFunctions,
		timeFunctions,
		jsonFunctions,
		documentFunctions,
		arrayFunctions,
		enumFunctions,
		rowFunctions,
		catalogFunctions,
		extensionFunctions,
		sessionFunctions,
		notifyFunctions, validityFunctions,
		hashFunctions,
		regexFunctions,
		citextFunctions,
		byteaFunctions,
		syntaxFunctions,
		floatFunctions,
		zonedTimeFunctions,
		overlapFunctions,
		aggregateFunctions,
		randomFunctions,
		sequenceFunctions,
		sqliteFunctions,
		shiftFunctions,
	} {
		for _, e := range table {
			f := parseSignature(e.signature)
			if strings.ContainsAny(f.Name, "+-*/<>=~!@#%^&|?") {
				typeOperators[f.Name] = append(typeOperators[f.Name], f)
			} else {
				declared = append(declared, f)
				bySQLite[f.SQLite] = append(bySQLite[f.SQLite], f)
			}
			if e.code != nil {
				implement(f.SQLite, f.arity(), f.Strict, !f.Volatile, e.code)
				if f.Since > feature.Released {
					implementedSince[f.SQLite] = f.Since
				} else if strings.HasPrefix(f.SQLite, OwnPrefix) { // only queries can use it earlier
					implementedSince[f.SQLite] = feature.ClockReset
				}
			}
		}
	}
	for _, f := range append(definedFunctions(), declareAggregates()...) {
		declared = append(declared, f)
		bySQLite[f.SQLite] = append(bySQLite[f.SQLite], f)
	}
	for level := range byName {
		byName[level] = atLevel(declared, feature.Level(level))
	}
	for _, table := range [][]internalFunction{operatorFunctions, arrayOperators, orderedSetFunctions, patternOperators, castFunctions(), releasedTimeOperators, timeOperators,
		sqliteRandom, refusal, changeFunctions, routineFunctions} {
		for _, f := range table {
			implement(f.name, f.args, f.strict, !f.volatile, f.code)
			if Corrected(f.name) {
				implementedSince[f.name] = feature.ClockReset
			}
		}
	}
	for _, f := range slices.Concat(timeOperators, arrayOperators, orderedSetFunctions, refusal, changeFunctions, routineFunctions) {
		implementedSince[f.name] = feature.ClockReset
	}
	for _, oid := range definedCasts() {
		since := pgtype.Defined(oid).Since
		implementedSince[CastName(oid, true)], implementedSince[CastName(oid, false)] = since, since
	}
}

// correction ends the names in SQLite of the functions that correct released ones, from feature level 1 on.
const correction = "_1"

// Corrected reports whether a function, given its name in SQLite, corrects a released one.
func Corrected(name string) bool { return strings.HasSuffix(name, correction) }

// Released returns the name in SQLite of the function that name corrects, or name.
func Released(name string) string { return strings.TrimSuffix(name, correction) }

// atLevel returns the functions at a feature level, by name.
func atLevel(declared []*Function, level feature.Level) map[string][]*Function {
	byName := map[string][]*Function{}
	for _, f := range declared {
		if f.Since > level {
			continue
		}
		same := byName[f.Name]
		if i := slices.IndexFunc(same, f.replaces); i >= 0 {
			same[i] = f
		} else {
			byName[f.Name] = append(same, f)
		}
	}
	return byName
}

// replaces reports whether f corrects old.
func (f *Function) replaces(old *Function) bool {
	return f.Since > old.Since && f.Variadic == old.Variadic && slices.Equal(f.Args, old.Args)
}

// At returns the function that f corrects if f has a later feature level, and else f.
func (f *Function) At(level feature.Level) *Function {
	if f.Since > level {
		for _, old := range Lookup(f.Name, level) {
			if f.replaces(old) {
				return old
			}
		}
	}
	return f
}

// internalFunction is a function that only the planner can call.
type internalFunction struct {
	name     string
	args     int
	strict   bool
	volatile bool
	code     impl
}

// arity returns the number of arguments in SQLite, or -1.
func (f *Function) arity() int {
	if f.Variadic {
		return -1
	}
	n := len(f.Args)
	if f.TypeArgs {
		n *= 2
	}
	if f.TimeZone || f.Notifier {
		n++
	}
	return n
}

func implement(name string, args int, strict, deterministic bool, code impl) {
	if key := [2]any{name, args}; implemented[key] {
		panic("pgfunc: two implementations of " + name)
	} else {
		implemented[key] = true
	}
	if strict {
		code = nullWhenNull(code)
	}
	implementations = append(implementations, Implementation{Name: name, Args: args, Deterministic: deterministic, Impl: code})
}

func nullWhenNull(code impl) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		for _, a := range args {
			if a.IsNull() {
				return value.Value{}, nil
			}
		}
		return code(ctx, args)
	}
}

// parseSignature panics if a row of our tables is wrong.
func parseSignature(s string) *Function {
	bad := func() { panic("pgfunc: bad signature " + s) }
	head, flags, _ := strings.Cut(s, ";")
	head, emitted, renamed := strings.Cut(head, " = ")
	name, rest, ok := strings.Cut(head, "(")
	args, result, ok2 := strings.Cut(rest, ")")
	if !ok || !ok2 {
		bad()
	}
	f := &Function{Name: name, SQLite: name, Result: typeNamed(strings.TrimSpace(result)), Strict: true}
	if renamed {
		f.SQLite = strings.TrimSpace(emitted)
	}
	for arg := range strings.SplitSeq(args, ",") {
		arg = strings.TrimSpace(arg)
		if arg == "" {
			continue
		}
		if bare, ok := strings.CutSuffix(arg, "…"); ok {
			f.Variadic = true
			arg = bare
		}
		f.Args = append(f.Args, typeNamed(arg))
	}
	for _, flag := range strings.Fields(flags) {
		switch flag {
		case "aggregate":
			f.Aggregate, f.Strict = true, false
		case "window":
			f.Window, f.Strict = true, false
		case "types":
			f.TypeArgs = true
		case "zone":
			f.TimeZone = true
		case "notifier":
			f.Notifier = true
		case "volatile":
			f.Volatile = true
		case "session":
			f.Session, f.Volatile = true, true
		case "null":
			f.Strict = false
		default:
			level, ok := strings.CutPrefix(flag, "level")
			n, err := strconv.Atoi(level)
			if !ok || err != nil || n < 1 || n > int(feature.Newest) {
				bad()
			}
			f.Since = feature.Level(n)
		}
	}
	return f
}

// typeNamed returns the type with an internal name.
func typeNamed(name string) uint32 {
	if name == "any" {
		return pgtype.Any
	}
	oid, ok := pgtype.CatalogByName(name)
	if !ok {
		panic("pgfunc: no type " + name)
	}
	return oid
}
