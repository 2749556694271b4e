package pgcompare

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// signature is a function, operator, cast or aggregate of PostgreSQL's catalogue.
type signature struct {
	class     string // function, operator or cast
	name      string // as in messages: "lower(text)"
	parts     []string
	args      []uint32
	result    uint32
	aggregate bool
	example   *expression // a call with ordinary arguments; nil if it cannot be compared
}

// signatures are those from which random statements are made.
type signatures struct {
	scalars    map[uint32][]signature // by result
	aggregates []signature
}

// changing matches functions whose results differ between two servers or two moments.
const changing = `^(pg_(?!size)|inet_(client|server)|has_|current_|session_user|txid|obj_desc|col_desc|shobj|to_reg|reg[^er]|regrole|row_security|version|get[dp]|` +
	`now$|transaction_t|statement_t|currtid|lo_|binary_up|format_type|oidvectortypes)`

// listSignatures returns the class, the name, a call with ? for the arguments, their types, the result's type, whether it is an
// aggregate, and whether it can be compared. It leaves out the functions that only serve types, indexes and aggregates.
const listSignatures = `
select 'function', p.oid::regprocedure::text, '"' || proname || '"(' || substr(repeat(', ?', pronargs), 3) || ')', proargtypes::text, prorettype, prokind = 'a',
	prokind <> 'w' and provolatile <> 'v' and proname !~ '` + changing + `' and (proname <> 'age' or pronargs = 2) and not proretset and provariadic in (0, 2276)
	and p.oid not in (select aggfnoid from pg_aggregate where aggkind <> 'n')
from pg_proc p
where pronamespace = 11 and not (proargtypes::oid[] || prorettype) && '{internal,cstring,trigger}'::regtype[]::oid[]
	and p.oid not in (select typsend from pg_type union select amproc from pg_amproc)
	and (p.oid in (select oprcode from pg_operator) or p.oid not in (select unnest(array[aggtransfn, aggfinalfn, aggcombinefn, aggminvtransfn]) from pg_aggregate))
union all
select 'operator', oid::regoperator::text, case oprleft when 0 then '(' else '(? ' end || replace(oprname, '?', '¿') || ' ?)',
	concat_ws(' ', nullif(oprleft, 0), oprright), oprresult, false, true
from pg_operator
order by 1, 2`

// concrete has the types with which polymorphic ones are tried.
var concrete = map[uint32]uint32{2276: 25, 2277: 1007, 2283: 23, 2776: 23, 5077: 23, 5078: 1007, 3831: 3904}

func readCatalogue(ctx context.Context, postgres *pgconn.PgConn) (all []signature, err error) {
	result := postgres.ExecParams(ctx, listSignatures, nil, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, fmt.Errorf("pgcompare: the catalogue: %w", result.Err)
	}
	for _, row := range result.Rows {
		s := signature{class: string(row[0]), name: string(row[1]), args: oids(row[3]), result: oids(row[4])[0], aggregate: row[5][0] == 't'}
		for part := range strings.SplitSeq(string(row[2]), "?") {
			s.parts = append(s.parts, strings.ReplaceAll(part, "¿", "?"))
		}
		if s.parts[0] == `"position"(` {
			s.parts = []string{"position((", ") in (", "))"}
		}
		if row[6][0] == 't' {
			s.example = s.call()
		}
		all = append(all, s)
	}
	for _, from := range kinds {
		for _, to := range kinds {
			s := signature{class: "cast", name: from.name + "::" + to.name, parts: []string{"(", ")::" + to.name}, args: []uint32{from.oid}, result: to.oid}
			s.example = &expression{to.oid, s.parts, []*expression{from.ordinary()}}
			all = append(all, s)
		}
	}
	return all, nil
}

// call returns a call with ordinary arguments, or nil if there are none.
func (s *signature) call() *expression {
	e := &expression{oid: s.result, parts: s.parts}
	for _, oid := range s.args {
		k := kindOf(oid)
		if k == nil {
			return nil
		}
		e.args = append(e.args, k.ordinary())
	}
	return e
}

// supported returns the signatures that Quorate does not refuse, without the casts that do not exist.
func supported(ctx context.Context, quorate *pgconn.PgConn, all []signature) (*signatures, error) {
	found := &signatures{scalars: map[uint32][]signature{}}
	for _, s := range all {
		if s.example == nil {
			continue
		}
		switch a, err := Ask(ctx, quorate, "select "+s.example.String()); {
		case err != nil:
			return nil, err
		case a.Code != "" && !isDataError(a):
		case s.aggregate:
			if len(s.args) > 0 {
				s.parts = append(slices.Clone(s.parts[:len(s.args)]), " order by id)")
			}
			found.aggregates = append(found.aggregates, s)
		default:
			found.scalars[s.result] = append(found.scalars[s.result], s)
		}
	}
	return found, nil
}

// oids reads an oidvector.
func oids(text []byte) (list []uint32) {
	for word := range strings.FieldsSeq(string(text)) {
		n, _ := strconv.ParseUint(word, 10, 32) // PostgreSQL has written it
		list = append(list, cmp.Or(concrete[uint32(n)], uint32(n)))
	}
	return list
}
