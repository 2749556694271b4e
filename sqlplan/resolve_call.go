package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// call resolves a function call. The planner implements some functions itself; the others are in pgfunc.
func (r *resolver) call(x *call, sc *scope) expr {
	if x.within {
		return r.withinGroup(x, sc)
	}
	if e := r.distinctStrings(x, sc); e != nil {
		return e
	}
	if e, isSet := r.setInList(x, sc); isSet {
		return e
	}
	if e := r.routineCall(x, sc); e != nil {
		return e
	}
	if x.names != nil {
		r.positional(x)
	}
	if e, done := r.plannerFunction(x, sc); done {
		return e
	}
	candidates := catalogFunctions()[x.name]
	if r.own > 0 || x.own || !isOwn(x.name) {
		candidates = slices.Concat(candidates, pgfunc.Lookup(x.name, r.level()), implementing()[x.name])
	}
	aggregate := len(candidates) > 0 && candidates[0].Aggregate
	if x.over != nil {
		aggregate = false // the arguments of a window function may contain aggregates
	}
	if aggregate {
		if outer := aggregatingScope(x, sc); outer != sc { // SQLite finds that query too, but only from a select list
			e := r.call(x, outer)
			return &subquery{node: *e.base(), sub: selection([]expr{e}, nil, nil), single: true}
		}
		if !r.beginAggregate(x, sc) {
			return x
		}
		defer func() { sc.core.inside-- }()
	}
	for i, a := range x.args {
		x.args[i] = r.exprOrIndex(i == 0 && (x.name == "bm25" || x.name == "highlight" || x.name == "snippet"), a, sc)
	}
	if r.err != nil {
		return x
	}
	if aggregate && len(x.args) == 0 && !x.star {
		r.fail(x.pos, errcode.WrongObjectType, "%s(*) must be used to call a parameterless aggregate function", x.name)
		return x
	}
	if len(x.args) == 1 && (!r.matchesAny(candidates, x) || isIdentityCast(x)) {
		t := x.args[0].base().typ
		if i := r.fieldNumber(t, x.name); i >= 0 {
			return r.rowField(x.args[0], i)
		}
		if to, ok := castNamed(x); ok && !pgtype.IsRow(t.OID) {
			return r.coerce(x.args[0], to, explicit)
		}
	}
	if x.name == "date" && len(x.args) == 1 && timeRank(x.args[0].base().typ.OID) > 0 && r.hasTimes() && r.stored == "" { // SQLite's knows no time zone
		return r.coerce(x.args[0], pgtype.Of(pgtype.Date), explicit)
	}
	r.adaptArguments(x)
	f := r.overload(x, candidates)
	if f == nil {
		return x
	}
	f = f.At(r.schema.Level)
	r.local = r.local || f.Since > r.schema.Level || f.Session
	r.acts = r.acts || f.Session && f.Name != "current_setting" || f.Notifier
	if f.Session && !r.callsSession(x) {
		return x
	}
	if own := inlined[f]; own != nil {
		return r.inline(x, own)
	}
	if own := implementations[f]; own != nil {
		r.aggregateClauses(x, f, sc)
		return r.implementation(x, own)
	}
	if x.variadic {
		return r.spread(r.applyFunction(x, f, sc), x, f)
	}
	return r.atLevel(r.applyFunction(x, f, sc), f)
}

// isOwn reports whether a function is only for the planner's own SQL.
func isOwn(name string) bool {
	return strings.HasPrefix(name, pgfunc.OwnPrefix) && !strings.HasPrefix(name, pgfunc.OwnPrefix+"transaction_")
}

// plannerFunction resolves the functions that the planner implements itself. It returns false for all others.
func (r *resolver) plannerFunction(x *call, sc *scope) (expr, bool) {
	if r.own == 0 && isOwn(x.name) {
		return nil, false
	}
	if e := r.pathFunction(x, sc); e != nil {
		return e, true
	}
	constantText := func(s string, oid uint32) expr {
		return &constant{node: node{x.pos, pgtype.Of(oid)}, val: value.String(s)}
	}
	if x.keyword {
		switch x.name {
		case "coalesce", "greatest", "least", "nullif":
			for i, a := range x.args {
				x.args[i] = r.expr(a, sc)
			}
			if r.err != nil {
				return x, true
			}
			return r.unifyCall(x), true
		case "grouping":
			return r.groupingCall(x, sc), true
		case "current_user", "session_user", "user", "current_role":
			if r.inSessionDefault() {
				return &emitCall{node: node{x.pos, pgtype.Of(pgtype.Name)}, name: "current_setting", args: []expr{text(x.pos, userSetting)}}, true
			}
			return r.session(x.pos, CurrentUser), true
		}
		return nil, false
	}
	if len(x.args) == 0 && !x.star {
		switch x.name {
		case "pg_trigger_depth":
			return r.session(x.pos, TriggerDepth), true
		case "quorate_start_time":
			return r.session(x.pos, StartTime), true
		case "quorate_transaction_id":
			return r.session(x.pos, TransactionID), true
		case "quorate_channels":
			return r.session(x.pos, Channels), true
		case "quorate_database_bytes":
			sql := "(SELECT page_count * page_size FROM pragma_page_count, pragma_page_size)"
			return &rawSQL{node: node{x.pos, pgtype.Of(pgtype.Int8)}, sql: sql}, true
		case "pg_backend_pid":
			return r.session(x.pos, BackendPID), true
		case "pg_is_in_recovery":
			return r.session(x.pos, InRecovery), true
		case "version":
			return constantText(serverVersion, pgtype.Text), true
		}
	}
	if typ, kind := jsonFunction(x.name); x.variadic && len(x.args) == 2 && strings.HasPrefix(kind, "extract_path") {
		op := map[string]string{"extract_path": "#>", "extract_path_text": "#>>"}[kind]
		return r.binary(&binary{node: x.node, op: op, l: r.coerce(r.expr(x.args[0], sc), pgtype.Of(typ), implicit), r: r.expr(x.args[1], sc)}), true
	}
	if returnsRecord(x) {
		return r.populate(x, sc), true
	}
	if e := r.enumFunction(x, sc); e != nil {
		return e, true
	}
	switch x.name {
	case "quorate_relation_bytes":
		return &insertion{node: node{x.pos, pgtype.Of(pgtype.Int8)}, x: r.expr(x.args[0], sc),
			parts: []string{"ifnull((SELECT pgsize FROM dbstat('main', 1) WHERE name = (SELECT quorate_storage FROM pg_catalog.pg_class WHERE oid = ", ")), 0)"}}, true
	case "quorate_sequence_last":
		return r.lastNumber(x.pos, r.expr(x.args[0], sc)), true
	case "current_setting":
		if e := r.currentSetting(x); e != nil {
			return e, true
		}
	case "pg_typeof":
		if len(x.args) == 1 {
			t := r.declaredType(r.expr(x.args[0], sc))
			return r.typeConstant(x.pos, t), true
		}
	case "nextval", "setval", "currval", "lastval":
		if e := r.sequenceFunction(x, sc); e != nil {
			return e, true
		}
	case "total_changes", "load_extension", "sqlite_source_id", "sqlite_offset", "sqlite_log",
		"sqlite_compileoption_get", "sqlite_compileoption_used", "fts5_source_id":
		r.unsupported(x.pos, "%s()", x.name).WithHint("Its result depends on the node and its connection.")
		return x, true
	}
	return nil, false
}

// unifyCall gives COALESCE, NULLIF, GREATEST and LEAST their type. The arguments are resolved already.
func (r *resolver) unifyCall(x *call) expr {
	what := strings.ToUpper(x.name)
	if x.name == "nullif" {
		return r.nullIf(x)
	}
	if len(x.args) == 1 { // SQLite's coalesce needs two
		return x.args[0]
	}
	x.typ = r.unify(x.args, what)
	if x.name != "coalesce" && pgtype.ElementOf(x.typ.OID) != 0 {
		r.sortable(x.args[0])
		name := "q_array_max"
		if x.name == "least" {
			name = "q_array_min"
		}
		list := listCall(node{x.pos, pgtype.Of(pgtype.ArrayOf(pgtype.Text))}, "q_array", nil, x.args)
		return &emitCall{node: x.node, name: name, args: []expr{list, integer(x.pos, int64(x.typ.OID))}}
	}
	if x.name != "coalesce" && (x.typ.OID == pgtype.JSON || hasKey(x.typ, "<") && !(x.typ.OID == pgtype.Interval && r.hasTimes())) {
		r.unsupported(x.pos, "%s of %s", what, formatType(x.typ))
	}
	x.emit = x.name
	if x.name != "coalesce" {
		return r.greatestOrLeast(x)
	}
	return x
}

// greatestOrLeast implements GREATEST and LEAST with SQLite's max(a, b) and min(a, b). These return NULL if any
// argument is NULL, but PostgreSQL ignores NULLs. So each argument falls back to the others: max(coalesce(a, b),
// coalesce(b, a)).
func (r *resolver) greatestOrLeast(x *call) expr {
	name := "max"
	if x.name == "least" {
		name = "min"
	}
	out := &emitCall{node: node{x.pos, x.typ}, name: name}
	known := true
	for _, a := range x.args {
		known = known && notNull(a)
	}
	for i, a := range x.args {
		if !known {
			args := append([]expr{a}, x.args[:i]...)
			a = &emitCall{node: node{x.pos, x.typ}, name: "coalesce", args: append(args, x.args[i+1:]...)}
		}
		out.args = append(out.args, a)
	}
	out.args[0] = r.byValue(out.args[0])
	return out
}

// beginAggregate reports whether an aggregate is allowed here, and counts it.
func (r *resolver) beginAggregate(x *call, sc *scope) bool {
	switch {
	case sc == nil || sc.core == nil || sc.clause != "":
		r.fail(x.pos, errcode.GroupingError, "aggregate functions are not allowed in %s", sc.place())
		return false
	case sc.core.inside > 0:
		r.fail(x.pos, errcode.GroupingError, "aggregate function calls cannot be nested")
		return false
	}
	sc.core.calls = append(sc.core.calls, x)
	sc.core.inside++
	x.agg = true
	return true
}

// overload chooses a function by the types of the arguments (PostgreSQL manual, section 10.3). It prefers exact
// matches to implicit conversions.
func (r *resolver) overload(x *call, candidates []*pgfunc.Function) *pgfunc.Function {
	var best *pgfunc.Function
	bestScore := -1
	for _, f := range candidates {
		if score := r.match(f, x); score > bestScore {
			best, bestScore = f, score
		}
	}
	if best == nil {
		if len(candidates) > 0 && x.star && x.name != "count" {
			r.fail(x.pos, errcode.WrongObjectType, "%s(*) specified, but %s is not an aggregate function", x.name, x.name)
			return nil
		}
		if !isOwn(x.name) && r.matchesAny(pgfunc.Lookup(x.name, feature.Newest), x) {
			r.notYet(x.pos, "function "+x.name+"("+typeList(x.args)+")")
			return nil
		}
		if missingFunction(x) {
			r.unsupported(x.pos, "%s()", x.name)
			return nil
		}
		r.fail(x.pos, errcode.UndefinedFunction, "function %s(%s) does not exist", x.name, typeList(x.args)).
			WithHint("No function matches the given name and argument types. You might need to add explicit type casts.")
	}
	return best
}

// notYet refuses what needs a feature level that the cluster has not reached.
func (r *resolver) notYet(pos int, what string) {
	r.fail(pos, errcode.FeatureNotSupported, "%s cannot be used yet: not all members of the cluster support it", what).
		WithHint("Finish the rolling upgrade; quorate status says which members hold it back.")
}

// callsSession records a call of a function that needs the client's session, and reports whether it can be called here.
func (r *resolver) callsSession(x *call) bool {
	r.calls = r.calls || x.name != "current_setting" // which changes nothing
	return x.name == "current_setting" && r.inSessionDefault() || r.onlyHere(x.pos, x.name+"()")
}

func (r *resolver) matchesAny(candidates []*pgfunc.Function, x *call) bool {
	return slices.ContainsFunc(candidates, func(f *pgfunc.Function) bool { return r.match(f, x) >= 0 })
}

func typeList(args []expr) string {
	names := make([]string, len(args))
	for i, a := range args {
		names[i] = operandName(a.base().typ)
	}
	return strings.Join(names, ", ")
}

// match returns how well f fits the arguments, or -1 if it cannot take them.
func (r *resolver) match(f *pgfunc.Function, x *call) int {
	n := len(x.args)
	if x.star {
		if x.name == "count" && len(f.Args) == 0 {
			return 0
		}
		if x.name == "count" && len(f.Args) == 1 && f.Args[0] == pgtype.Any {
			return 0
		}
		return -1
	}
	if n != len(f.Args) && !(f.Variadic && n >= len(f.Args)-1) {
		return -1
	}
	if _, ok := polymorphic(x, f); !ok {
		return -1
	}
	score := 0
	for i, a := range x.args {
		want, have := argument(f, i), a.base().typ.OID
		switch {
		case want == pgtype.AnyArray:
			if pgtype.ElementOf(have) == 0 && have != pgtype.Unknown {
				return -1
			}
			score += 2
		case want == pgtype.AnyElement:
			if pgtype.ElementOf(have) != 0 {
				return -1
			}
			score += 2
		case want == have:
			score += 16
		case want == pgtype.Any:
			score += 2
		case want == pgtype.Interval && (f.Name == "min" || f.Name == "max"), want == pgtype.Char && isText(have) && f.Name == "int4":
			return -1
		case have == pgtype.Unknown:
			score += 4
			switch {
			case isText(want): // the preferred type of literals
				score += 2
			case want == pgtype.Float8 || want == pgtype.Timestamptz: // preferred types
				score++
			}
		case have == 0:
			score++
		case pgtype.CastOf(have, want) < implicit:
			return -1
		case want == pgtype.Float8 || want == pgtype.Text || want == pgtype.Timestamptz:
			score += 9 // the preferred type of its category
		case isInteger(have) && isInteger(want):
			score += 10
		default:
			score += 8
		}
	}
	return score
}

func argument(f *pgfunc.Function, i int) uint32 {
	return f.Args[min(i, len(f.Args)-1)]
}

// applyFunction converts the arguments and returns the call.
func (r *resolver) applyFunction(x *call, f *pgfunc.Function, sc *scope) expr {
	if f.Window {
		f = r.windowArguments(x, f)
	}
	result := pgtype.Of(f.Result)
	element, _ := polymorphic(x, f)
	if element == pgtype.Text && !f.Aggregate && !compatible[f.Name] && undecided(x, f) {
		r.fail(x.pos, errcode.DatatypeMismatch, "could not determine polymorphic type because input has type unknown")
		return x
	}
	if result.OID == pgtype.AnyArray && !f.Aggregate {
		result = pgtype.Of(r.arrayOf(x.pos, element))
	}
	if f.TypeArgs && (isJSON(f.Result) || f.Result == pgtype.Text) {
		r.shownInJSON(x.args)
	}
	for i, a := range x.args {
		want := argument(f, i)
		switch want {
		case pgtype.AnyArray:
			if want = a.base().typ.OID; !pgtype.IsVector(want) {
				want = r.arrayOf(x.pos, element)
			}
		case pgtype.AnyElement:
			want = element
		}
		if _, scaled := scaleOf(a); scaled && !r.hasDecimals() && f.TypeArgs && f.Result == pgtype.Text && a.base().typ.OID == pgtype.Numeric {
			x.args[i] = r.coerce(a, pgtype.Of(pgtype.Text), explicit) // keeps trailing zeros
			continue
		}
		if want != pgtype.Any {
			x.args[i] = r.coerce(a, pgtype.Of(want), implicit)
			continue
		}
		a = r.anyArgument(a, f, result.OID)
		x.args[i] = a
		if a.base().typ.OID == pgtype.Unknown {
			if _, isParam := a.(*param); !isParam {
				x.args[i] = r.coerce(a, pgtype.Of(pgtype.Text), implicit)
			}
		}
		if result.OID == pgtype.Any {
			result = pgtype.Of(x.args[i].base().typ.OID)
		}
	}
	if x.name == "min" || x.name == "max" {
		result = extremeType(x.args[0].base().typ)
	}
	x.typ = result
	if !r.hasDecimals() {
		x.typ = scaledCall(x)
	}
	if f.Aggregate && r.isJSONAggregate(x) {
		return r.jsonAggregate(x, f, sc)
	}
	if x.emit = f.SQLite; x.over != nil {
		x.emit = pgfunc.WindowName(x.emit)
	}
	if x.emit == "" {
		x.emit = f.Name
	}
	if (x.name == "min" || x.name == "max") && f.Result == pgtype.Any {
		r.orderable(x)
		x.args[0] = r.comparedBy(x.args[0], "<")
	}
	types := typesOf(x.args)
	if f.TypeArgs {
		for _, a := range x.args[:len(x.args):len(x.args)] {
			x.args = append(x.args, integer(x.pos, int64(a.base().typ.OID)))
		}
	}
	if f.TimeZone && f.TypeArgs && r.stored != "" {
		x.args = append(x.args, r.zoneFor(x.pos, types...))
	} else if f.TimeZone {
		x.args = append(x.args, r.session(x.pos, TimeZone))
	}
	if f.Notifier {
		x.args[0] = r.channel(x.args[0])
		x.args = append(x.args, r.notifier(x.pos))
	}
	r.volatile = r.volatile || f.Volatile
	r.random = r.random || f.Volatile && !pgtype.IsTime(f.Result)
	if f.Volatile && (strings.Contains(f.Name, "random") || f.Result == pgtype.UUID) {
		r.randoms++
	}
	if f.Volatile && strings.HasPrefix(r.stored, "an index") {
		r.fail(x.pos, errcode.InvalidTableDefinition, "functions in index expression must be marked IMMUTABLE")
	}
	if f.Aggregate && len(x.args) > 0 {
		defer r.jsonElements(x)
	}
	r.aggregateClauses(x, f, sc)
	if !f.Aggregate && !f.Window {
		e := &emitCall{node: x.node, name: x.emit, args: x.args}
		if r.stored != "" && writtenNames[x.name] {
			e.written = x.name
		}
		return e
	}
	return r.aggregateResult(x)
}

// jsonElements converts the last argument of json_agg and similar functions to JSON. SQLite's json_group_array knows
// only numbers and text: true would become 1, and a document a string.
func (r *resolver) jsonElements(x *call) {
	if !strings.HasSuffix(x.name, "_agg") || !isJSON(x.typ.OID) || r.err != nil {
		return
	}
	a := &x.args[len(x.args)-1]
	at := (*a).base().pos
	t := (*a).base().typ.OID
	if isInteger(t) || isFloat(t) || isText(t) || t == 0 {
		return
	}
	zone := r.zoneFor(at, (*a).base().typ)
	element := &emitCall{node: node{at, pgtype.Of(pgtype.JSON)}, name: "q_to_json", args: []expr{*a, integer(at, int64(t)), zone}}
	*a = &emitCall{node: element.node, name: "json", args: []expr{element}}
}

// aggregateResult converts the result of SQLite's aggregate to PostgreSQL's. jsonb gets its stored form. sum and avg
// of numerics collect all values and add them as decimals, because SQLite adds doubles, where 0.1 + 0.2 is not 0.3.
func (r *resolver) aggregateResult(x *call) expr {
	switch {
	case x.name == "jsonb_agg" || x.name == "jsonb_object_agg":
		return &emitCall{node: x.node, name: "q_cast_jsonb", args: []expr{x, integer(x.pos, int64(pgtype.JSON))}}
	case x.name == "array_agg":
		return r.withoutModifier(r.arrayAggregate(x))
	case (x.name == "min" || x.name == "max") && pgtype.ElementOf(x.typ.OID) != 0:
		x.emit = "json_group_array"
		return &emitCall{node: x.node, name: "q_array_" + x.name, args: []expr{x, integer(x.pos, int64(x.typ.OID))}}
	case (x.name == "sum" || x.name == "avg") && !r.hasDecimals() && len(x.args) == 1 && x.args[0].base().typ.OID == pgtype.Numeric:
		x.emit = "json_group_array"
		return &emitCall{node: x.node, name: "q_numeric_" + x.name, args: []expr{x}}
	}
	return x
}

// orderable refuses min and max of types that PostgreSQL cannot order, or that SQLite orders differently.
func (r *resolver) orderable(x *call) {
	switch x.typ.OID {
	case pgtype.JSON, pgtype.JSONB, pgtype.Interval, pgtype.Bool:
		r.fail(x.pos, errcode.UndefinedFunction, "function %s(%s) does not exist", x.name, formatType(x.typ))
	}
}

// ordered are the aggregates whose result depends on the order of their arguments.
var ordered = map[string]bool{"array_agg": true, "string_agg": true, "json_agg": true, "jsonb_agg": true}

// aggregateClauses resolves DISTINCT, ORDER BY, FILTER and OVER.
func (r *resolver) aggregateClauses(x *call, f *pgfunc.Function, sc *scope) {
	if r.err != nil {
		return
	}
	if !f.Aggregate && (x.distinct || x.order != nil || x.filter != nil) {
		r.fail(x.pos, errcode.WrongObjectType, "DISTINCT, ORDER BY or FILTER specified, but %s is not an aggregate function", x.name)
		return
	}
	if f.Window && x.over == nil {
		r.fail(x.pos, errcode.WrongObjectType, "window function %s requires an OVER clause", x.name)
		return
	}
	if x.over != nil && !f.Aggregate && !f.Window {
		r.fail(x.pos, errcode.WrongObjectType, "OVER specified, but %s is not a window function nor an aggregate function", x.name)
		return
	}
	if x.over != nil && (x.distinct || x.order != nil) {
		r.unsupported(x.pos, "DISTINCT or ORDER BY inside a window function")
		return
	}
	if x.distinct && len(x.args) > 1 {
		r.distinctArguments(x)
	}
	if x.distinct && x.order == nil && len(x.args) > 0 && ordered[x.name] { // PostgreSQL sorts to find the distinct values
		x.order = []orderItem{{x: x.args[0]}}
	}
	for i := range x.order {
		x.order[i].x = r.expr(x.order[i].x, sc)
		x.order[i].keepNulls = keepNulls(x.order[i])
		r.sortable(x.order[i].x)
		r.sortBy(&x.order[i])
	}
	if x.filter != nil {
		x.filter = r.boolean(r.expr(x.filter, sc), "FILTER")
	}
	if x.over != nil {
		r.over(x, sc)
	}
}

// distinctArguments handles DISTINCT with several arguments, which SQLite does not support. string_agg with the
// separator "," can leave it out, because that is the default of SQLite's group_concat.
func (r *resolver) distinctArguments(x *call) {
	if c, ok := x.args[1].(*constant); ok && x.name == "string_agg" && c.val.Text() == "," {
		x.args, x.emit = x.args[:1], "group_concat"
		return
	}
	r.unsupported(x.pos, "DISTINCT in %s with several arguments", x.name).
		WithHint("Select the distinct values in a subquery.")
}

// sortable refuses to sort by types that PostgreSQL cannot order, or that SQLite orders differently.
func (r *resolver) sortable(e expr) {
	if r.err != nil {
		return
	}
	switch t := e.base().typ; t.OID {
	case pgtype.JSON, pgtype.ArrayOf(pgtype.JSON):
		r.fail(e.base().pos, errcode.UndefinedFunction, "could not identify an ordering operator for type %s", formatType(t)).
			WithHint("Use an explicit ordering operator or modify the query.")
	case pgtype.JSONB:
		r.allKnow(e.base().pos, "sorting by a value of type jsonb")
	}
}

// compatible are the functions that PostgreSQL declares with anycompatible: without another type, literals are text.
var compatible = map[string]bool{"array_append": true, "array_prepend": true, "array_cat": true, "array_position": true, "array_positions": true,
	"array_remove": true, "array_replace": true, "width_bucket": true}

// undecided reports whether only literals and parameters of unknown type are given for anyarray and anyelement.
func undecided(x *call, f *pgfunc.Function) bool {
	for i, a := range x.args {
		if t := argument(f, i); (t == pgtype.AnyArray || t == pgtype.AnyElement) && a.base().typ.OID != pgtype.Unknown {
			return false
		}
	}
	return true
}

// polymorphic returns the common type of the arguments that f takes as anyelement and of the elements of those that it takes as
// anyarray, 0 if f has none. ok is false if they have no common type.
func polymorphic(x *call, f *pgfunc.Function) (element uint32, ok bool) {
	var types []pgtype.Type
	for i, a := range x.args {
		t := a.base().typ.OID
		switch argument(f, i) {
		case pgtype.AnyArray:
			if t = pgtype.ElementOf(t); t == 0 {
				t = pgtype.Unknown
			}
		case pgtype.AnyElement:
		default:
			continue
		}
		types = append(types, pgtype.Of(t))
	}
	if types == nil {
		return 0, true
	}
	t, ok := commonType(types)
	return t.OID, ok
}

// level returns the feature level of the functions that the statement may use. A query runs on this node only.
func (r *resolver) level() feature.Level {
	if r.write {
		return r.schema.Level
	}
	return feature.Newest
}
