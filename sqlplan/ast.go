package sqlplan

import (
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// node is part of every expression: its position in the source and, once resolved, its type. The type's OID is
// pgtype.Unknown for literals and parameters whose type is not known yet, and 0 for columns declared without a type.
type node struct {
	pos int
	typ pgtype.Type
}

func (n *node) base() *node { return n }

// expr is an expression. The parser creates the nodes of the first group. The resolver replaces some of them by nodes
// of the second group, which stand for SQLite's SQL.
type expr interface{ base() *node }

type (
	// constant is a literal. The type of a string is pgtype.Unknown until it is resolved.
	constant struct {
		node
		val     value.Value
		written string // of a numeric that was converted: see writtenNumber; of a regtype: its name
	}
	param struct {
		node
		n int // from 1
	}
	// columnRef is c or t.c. The resolver sets from and col.
	columnRef struct {
		node
		table, column string
		schema        string // before the table, or ""
		from          *rangeItem
		col           *rangeColumn
		unconverted   bool // it stays in the inexact form of numeric
	}
	// star is *, t.* or (x).*.
	star struct {
		node
		of            expr // x
		schema, table string
	}
	unary struct {
		node
		op string // - + ~ NOT
		x  expr
	}
	binary struct {
		node
		op   string
		l, r expr
	}
	// logical is a chain of ANDs or a chain of ORs.
	logical struct {
		node
		op   string
		args []expr
	}
	// isTest is x IS [NOT] NULL | TRUE | FALSE | UNKNOWN.
	isTest struct {
		node
		x    expr
		not  bool
		what string
	}
	between struct {
		node
		x, lo, hi expr
		symmetric bool
		not       bool
	}
	// in is x [NOT] IN (list) or (query), or x = ANY (array), x <> ALL (array).
	in struct {
		node
		x     expr
		list  []expr
		sub   *query
		array expr // once resolved, only a parameter; other arrays become list
		not   bool
	}
	// fieldOf is (x).name.
	fieldOf struct {
		node
		x    expr
		name string
	}
	// packedRows, made by the resolver, is an array with a query's rows as arrays.
	packedRows struct {
		node
		sub *query
	}
	// arrayQuery is ARRAY(query).
	arrayQuery struct {
		node
		sub     *query
		collect collector // set by the resolver
	}
	// subscript is x[i], x[i][j] or a slice, x[l:u].
	subscript struct {
		node
		x     expr
		parts []subscriptPart
	}
	// changedPart is an array, a row or a document with a new value for a part: SET column[i] = x.
	changedPart struct {
		node
		array  expr // resolved
		column string
		parts  []subscriptPart
		x      expr
		inner  int // see maxInnerParts
	}
	// quantified is x op ANY (array), x op ALL (query) and so on, except for what is in.
	quantified struct {
		node
		x     expr
		op    string
		all   bool
		array expr
		sub   *query
		// Set by the resolver:
		holds expr     // for an element or row of from
		from  fromItem // nil for a query
		emit  string   // its name
	}
	// arrayList is ARRAY[x, …]. Lists in it are its elements.
	arrayList struct {
		node
		items []expr
	}
	// like is x [NOT] LIKE or ILIKE pattern [ESCAPE escape].
	like struct {
		node
		x, pattern, escape expr
		not, fold          bool
	}
	caseExpr struct {
		node
		operand expr // or nil
		whens   []when
		other   expr // or nil
	}
	cast struct {
		node
		x       expr
		to      pgtype.Type
		literal bool // written as t 'x', not with CAST or ::
	}
	// call is a function call, or special syntax such as EXTRACT and COALESCE.
	call struct {
		node
		schema   string // before the name, or ""
		name     string
		args     []expr
		names    []string // of the last arguments, in named notation
		star     bool     // count(*)
		variadic bool     // the last argument follows VARIADIC
		distinct bool
		order    []orderItem
		within   bool // order is that of WITHIN GROUP
		filter   expr
		over     *window
		keyword  bool // special syntax; name is that of the result column
		emit     string
		agg      bool
		written  string // in a stored declaration: the comment after the call (writtenNames)
		own      bool   // made by the parser, of its first argument: it can call functions that users cannot

		definition []pgtype.Field // in FROM: AS (name type, …)
	}
	exists struct {
		node
		sub *query
	}
	// subquery is a query used as a value. If single is not set, it is checked at run time that there is at most one
	// row.
	subquery struct {
		node
		sub    *query
		single bool
	}
	row struct {
		node
		items []expr
	}
	collate struct {
		node
		x expr
	}
	// defaultValue is DEFAULT in VALUES and SET.
	defaultValue struct{ node }
	// raise is RAISE(…) in a trigger.
	raise struct {
		node
		action  string
		message expr
	}
)

type when struct{ cond, then expr }

// subscriptPart is [lower], or [lower:upper] where one or both can be nil.
type subscriptPart struct {
	lower, upper expr
	slice        bool
	field        string // in an assignment it can also be .field
}

// The nodes that only the resolver creates.
type (
	// emitCall is a call of a SQLite function.
	emitCall struct {
		node
		name    string
		args    []expr
		written string // a comment after the call (writtenNames), or ""
	}
	// storageCast is SQLite's CAST, which changes only the storage class.
	storageCast struct {
		node
		x     expr
		class string
	}
	// collated is compared by a collation.
	collated struct {
		node
		x         expr
		collation string
	}
	sessionRef struct {
		node
		which SessionValue
	}
	// insertion is SQLite's SQL with an expression between its parts, such as a column's default with the session's time
	// zone.
	insertion struct {
		node
		parts []string
		x     expr
	}
	// rawSQL is an expression in SQLite's SQL, such as a column's default.
	rawSQL struct {
		node
		sql string
	}
)

type orderItem struct {
	x         expr
	desc      bool
	nulls     string // FIRST, LAST or ""
	ordinal   int    // once resolved: the number of the result column, from 1, or 0 for x
	keepNulls bool   // once resolved: NULLS FIRST and NULLS LAST can be left out
	collation string // once resolved: that of the type, "" if the bytes decide
}

// window is the definition of a window, after OVER or in WINDOW.
type window struct {
	pos       int
	ref       string // the named window that it is or extends
	nameOnly  bool   // OVER name without parentheses
	partition []expr
	order     []orderItem
	frame     *frame

	// Set by the resolver:
	base     *window     // that ref names
	sortedBy []orderItem // its own ORDER BY or that of base, without sort keys
}

type frame struct {
	unit       string // ROWS, RANGE, GROUPS
	start, end frameBound
	exclude    string
}

type frameBound struct {
	kind   string // UNBOUNDED PRECEDING, PRECEDING, CURRENT ROW, FOLLOWING, UNBOUNDED FOLLOWING
	offset expr
}

type namedWindow struct {
	name string
	def  *window
}

// query is a SELECT, VALUES or set operation with the clauses around it.
type query struct {
	pos           int
	with          *with
	core          *selectCore // exactly one of core, set and values is set
	set           *setOperation
	values        *values
	order         []orderItem
	limit, offset expr
	ties          bool // FETCH … WITH TIES
	locking       []lockingClause

	cols []outColumn // set by the resolver
}

type selectCore struct {
	pos      int
	distinct bool
	on       []expr // DISTINCT ON (…)
	items    []selectItem
	into     *tableRef // SELECT INTO
	from     []fromItem
	where    expr
	group    []expr
	having   expr
	windows  []namedWindow

	sets         [][]int // the grouping sets, as positions in group; nil for a plain GROUP BY
	distinctSets bool

	// Set by the resolver:
	aggregated bool          // it has aggregates
	replaced   map[expr]expr // what is written in the place of some expressions
	computes   []expr        // those that the query around it replaces by its columns
}

type setOperation struct {
	pos         int
	op          string // UNION, INTERSECT, EXCEPT
	all         bool
	left, right *query
}

type values struct{ rows [][]expr }

type selectItem struct {
	x     expr
	alias string
}

// outColumn is a column of a query's result.
type outColumn struct {
	name    string // in PostgreSQL
	emit    string // in SQLite's SQL; unique in the query
	typ     pgtype.Type
	notNull bool
	domain  uint32 // as Column.Domain
	acts    bool   // see resolver.acts
	// The table column that it shows, for RowDescription.
	relation  uint32
	attribute int16
}

type fromItem interface{ fromItem() }

type (
	tableRef struct {
		pos     int
		schema  string
		name    string
		written bool // name is not the stored one yet (resolver.locate)
		alias   string
		columns []string // in t AS a (x, y)
		item    *rangeItem
		cte     *cte
		search  []expr // the arguments of a full text index that is called like a function
	}
	subqueryRef struct {
		pos     int
		sub     *query
		alias   string
		columns []string
		item    *rangeItem
		lateral bool
		// once: it calls functions that do something, so SQLite must neither leave out nor repeat its columns.
		once bool
	}
	functionRef struct {
		pos     int
		call    *call
		more    []*call // in ROWS FROM
		alias   string
		columns []string
		// ordinality: WITH ORDINALITY
		ordinality bool
	}
	// setRef is json_each over arrays. Only the resolver creates it (resolve_set.go).
	setRef struct {
		function string // if set, SQLite's function of which arrays are the arguments
		arrays   []expr
		item     *rangeItem
	}
	join struct {
		pos         int
		kind        string // INNER, LEFT, RIGHT, FULL, CROSS
		natural     bool
		left, right fromItem
		on          expr
		using       []string
		usingAlias  string
		alias       string
		columns     []string
	}
)

func (*tableRef) fromItem()    {}
func (*subqueryRef) fromItem() {}
func (*functionRef) fromItem() {}
func (*setRef) fromItem()      {}
func (*join) fromItem()        {}

type statement interface{ statement() }

type (
	selectStatement struct{ query *query }

	insertStatement struct {
		with       *with
		target     *tableRef
		columns    []nameAt
		parts      [][]subscriptPart // of the columns; nil if all are written as a whole
		source     *query            // nil: DEFAULT VALUES
		overriding string            // SYSTEM, USER or ""
		conflict   *onConflict
		returning  []selectItem
		notes      *notes
		first      []expr // is called before the first row of a query is inserted
	}
	updateStatement struct {
		with      *with
		target    *tableRef
		sets      []assignment
		readsOwn  bool // sets reads the target
		from      []fromItem
		where     expr
		returning []selectItem
		notes     *notes
	}
	deleteStatement struct {
		with      *with
		target    *tableRef
		using     []fromItem
		where     expr
		returning []selectItem
		notes     *notes
		rowid     expr // set by deleteTriggers
	}
)

type nameAt struct {
	pos  int
	name string
}

type onConflict struct {
	pos        int
	constraint nameAt
	target     []indexColumn
	where      expr   // of the target
	written    string // the target and its WHERE
	update     []assignment
	filter     expr // WHERE of DO UPDATE
	doing      string
}

type indexColumn struct {
	x                expr
	desc             bool
	nulls            bool   // NULLS FIRST, or DESC NULLS LAST: not the default
	collation, class string // that the catalogues show
}

// assignment is c = x, or (a, b) = (SELECT …).
type assignment struct {
	columns []nameAt
	part    []subscriptPart // of the only column; nil: all of it
	x       expr
	sub     *query
}

func (*selectStatement) statement() {}
func (*insertStatement) statement() {}
func (*updateStatement) statement() {}
func (*deleteStatement) statement() {}
