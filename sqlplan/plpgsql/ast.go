package plpgsql

import "github.com/quorate/quorate/internal/errcode"

// Program is the body of a function. It is immutable.
type Program struct {
	Body Statement // a Block
	// Conflict says what a name means that is both a column and a variable: "error", "use_column" or "use_variable".
	Conflict string
	// NewFields are the fields of NEW that a trigger function assigns to. AnyField: it may return other values in all of them.
	NewFields []string
	AnyField  bool
}

// Statement is a statement with what the context of an error says about it.
type Statement struct {
	Line   int
	Name   string
	Action any // a pointer to one of the types below; nil for NULL
}

// Target is a variable, or a part of one, that gets a value.
type Target struct {
	Names      []string // [label.]variable[.field]
	Subscripts string   // such as "[i]", or ""
}

// Query is an SQL statement.
type Query struct {
	Text    string
	Dynamic bool     // Text is an expression that returns the statement
	Using   []string // its parameters
}

// Declaration declares a variable, a cursor or an alias.
type Declaration struct {
	Line              int
	Name, Type        string
	Constant, NotNull bool
	Default           string
	Alias             []string // the name that Name stands for
	Query             string   // of a cursor
	Parameters        []Declaration
}

// Handler is a WHEN of an EXCEPTION clause.
type Handler struct {
	Codes []errcode.Code // "" for OTHERS
	Body  []Statement
}

// Branch is a condition of IF or CASE with its statements.
type Branch struct {
	Condition string
	Body      []Statement
}

// CaseOperand is the variable by which the conditions of a CASE refer to its operand.
const CaseOperand = "case operand"

// The actions of statements. Expressions that were left out are "".
type (
	// Block is DECLARE … BEGIN … EXCEPTION … END.
	Block struct {
		Label        string
		Declarations []Declaration
		Body         []Statement
		Handlers     []Handler
	}
	// Assign is target := value.
	Assign struct {
		Target Target
		Value  string
	}
	// If is IF or CASE.
	If struct {
		Operand   string
		Branches  []Branch
		Else      []Statement
		MustMatch bool // CASE without ELSE
	}
	// Loop is any loop. Over is nil, a *Range, a *Query, an *Open or *Elements.
	Loop struct {
		Label   string
		While   string
		Targets []Target
		Over    any
		Body    []Statement
	}
	// Range is From .. To.
	Range struct {
		From, To, By string
		Reverse      bool
	}
	// Elements are those of an array, for FOREACH.
	Elements struct {
		Array string
		Slice int // the number of dimensions of each
	}
	// Exit is EXIT or CONTINUE.
	Exit struct {
		Continue    bool
		Label, When string
	}
	// Return is RETURN, RETURN NEXT or RETURN QUERY.
	Return struct {
		Value string
		Next  bool
		Query *Query
	}
	// Raise is RAISE. Without a Level it raises the error that is being handled again.
	Raise struct {
		Level     string
		Code      errcode.Code
		Condition string   // as written
		Format    []string // the texts around Args
		Args      []string
		Options   []Option
	}
	// Option is an option after USING in RAISE.
	Option struct{ Name, Value string }
	// Assert is ASSERT.
	Assert struct{ Condition, Message string }
	// Run is an SQL statement, PERFORM or EXECUTE.
	Run struct {
		Query   Query
		Into    []Target
		Strict  bool
		Discard bool // rows need no destination
	}
	// Diagnostics is GET DIAGNOSTICS.
	Diagnostics struct {
		Stacked bool
		Targets []Target
		Items   []string
	}
	// Open is OPEN. Query is nil if the cursor was declared with one. Args are in the order of its parameters.
	Open struct {
		Cursor string
		Query  *Query
		Args   []string
	}
	// Fetch is FETCH or, without Into, MOVE.
	Fetch struct {
		Cursor   string
		Absolute bool
		Several  bool // it counts the rows that it passes
		Count    string
		Into     []Target
	}
	// Close is CLOSE.
	Close struct{ Cursor string }
	// EndTransaction is COMMIT or ROLLBACK.
	EndTransaction struct{ Commit bool }
)
