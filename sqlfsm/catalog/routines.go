package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

const pgProcOID = 1255

var (
	languages      = map[string]int64{"sql": 14, "plpgsql": 13563}
	parameterModes = map[string]string{"in": "i", "out": "o", "inout": "b", "variadic": "v", "table": "t"}
	// triggerBits are those of pg_trigger.tgtype.
	triggerBits = map[string]int64{"ROW": 1, "BEFORE": 2, "INSERT": 4, "DELETE": 8, "UPDATE": 16, "TRUNCATE": 32, "INSTEAD OF": 64}
)

// routines inserts the functions and procedures that users have defined.
func (f *filler) routines() {
	for _, d := range f.schema.Routines.All() {
		if d.Routine != nil {
			f.routine(d.Routine)
		}
	}
}

func (f *filler) routine(r *sqlplan.Routine) {
	var inputs, types, modes, names, settings []value.Value
	var defaults, variadic int64
	for _, p := range r.Parameters {
		oid := f.schema.TypeOf(p.Type, 0).OID
		types, modes, names = append(types, value.Int(int64(oid))), append(modes, value.String(parameterModes[p.Mode])), append(names, value.String(p.Name))
		if p.IsInput() {
			inputs = append(inputs, value.Int(int64(oid)))
		}
		if p.Default != "" {
			defaults++
		}
		if p.Mode == "variadic" {
			variadic = int64(cmp.Or(pgtype.ElementOf(oid), pgtype.AnyElement))
		}
	}
	for _, s := range r.Settings {
		settings = append(settings, value.String(s.Name+"="+s.Value))
	}
	rows := 0.0
	if r.Set {
		rows = cmp.Or(r.Rows, 1000)
	}
	hasModes := len(r.Outputs()) > 0 || variadic != 0
	hasNames := slices.ContainsFunc(r.Parameters, func(p sqlplan.Parameter) bool { return p.Name != "" })
	shown := f.schema.ShowRoutine(r)
	f.insert("pg_proc", "oid, proname, pronamespace, proowner, prolang, procost, prorows, provariadic, prokind, prosecdef, proleakproof, "+
		"proisstrict, proretset, provolatile, proparallel, pronargs, pronargdefaults, prorettype, proargtypes, proallargtypes, proargmodes, "+
		"proargnames, prosrc, proconfig, quorate_definition",
		value.Int(int64(r.OID())), value.String(r.Name), value.Int(publicOID), value.Int(ownerOID), value.Int(languages[r.Language]),
		value.Float(cmp.Or(r.Cost, 100)), value.Float(rows), value.Int(variadic), value.String(r.Kind()[:1]), value.Bool(r.Definer), value.Bool(r.Leakproof),
		value.Bool(r.Strict), value.Bool(r.Set), value.String(r.Volatility[:1]), value.String(r.Parallel[:1]), value.Int(int64(len(inputs))), value.Int(defaults),
		value.Int(int64(f.schema.TypeOf(r.Result, 0).OID)), pgtype.StoredArray(inputs), arrayIf(hasModes, types), arrayIf(hasModes, modes),
		arrayIf(hasNames, names), value.String(r.Body), arrayIf(settings != nil, settings),
		pgtype.StoredArray([]value.Value{value.String(shown.Definition), value.String(shown.Arguments), value.String(shown.Identity), unlessEmpty(shown.Result)}))
	f.description(pgProcOID, r.OID(), r.Comment)
}

// routineTrigger inserts a trigger that calls a function.
func (f *filler) routineTrigger(of *table, t *sqlplan.RoutineTrigger) {
	bits, enabled := triggerBits[t.Timing()]+triggerBits[t.Level()], "O"
	for _, event := range t.Events {
		bits += triggerBits[event]
	}
	if t.Disabled {
		enabled = "D"
	}
	args := strings.Join(append(slices.Clip(t.Args), ""), "\x00")
	whole, when := f.schema.ShowTrigger(t)
	f.insert("pg_trigger", "oid, tgrelid, tgname, tgfoid, tgtype, tgenabled, tgnargs, tgargs, tgattr, tgqual, tgoldtable, tgnewtable, quorate_definition",
		value.Int(int64(t.OID())), value.Int(int64(of.OID)), value.String(t.Name), value.Int(int64(f.schema.Routines.Keyed(t.Function).OID())),
		value.Int(bits), value.String(enabled), value.Int(int64(len(t.Args))), value.BlobBytes([]byte(args)), pgtype.StoredArray(of.numbers(t.Columns)),
		texts(when), unlessEmpty(t.OldTable), unlessEmpty(t.NewTable), texts(whole))
	f.description(pgTriggerOID, t.OID(), t.Comment)
}

// description inserts a comment that is a part of its object's definition, unless it is "".
func (f *filler) description(class int64, oid uint32, comment string) {
	if comment != "" {
		f.insert("pg_description", "objoid, classoid, description", value.Int(int64(oid)), value.Int(class), value.String(comment))
	}
}

func arrayIf(given bool, elements []value.Value) value.Value {
	if !given {
		return value.Value{}
	}
	return pgtype.StoredArray(elements)
}

func unlessEmpty(text string) value.Value {
	if text == "" {
		return value.Value{}
	}
	return value.String(text)
}
