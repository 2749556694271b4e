package sqlplan

import (
	"strconv"
	"sync"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// compiled is the parsed body of a routine.
type compiled struct {
	once    sync.Once
	program *plpgsql.Program
	err     error
}

var triggerVariables = []string{"new", "old", "tg_name", "tg_when", "tg_level", "tg_op", "tg_relid", "tg_relname", "tg_table_name",
	"tg_table_schema", "tg_nargs", "tg_argv"}

// Program returns the parsed body of a routine in PL/pgSQL.
func (f *Routine) Program() (*plpgsql.Program, error) {
	f.code.once.Do(func() {
		tokens, err := proceduralTokens(f.Body)
		if err == nil {
			f.code.program, err = plpgsql.Parse(f.Body, tokens, f.header())
		}
		if err != nil {
			f.code.err = err.At(0)
		}
	})
	return f.code.program, f.code.err
}

func (f *Routine) header() plpgsql.Function {
	h := plpgsql.Function{Name: BareName(f.Name), Variables: []string{"found"}, Set: f.Set,
		NoValue: f.Result.Name == "void" || len(f.Outputs()) > 0, CheckSQL: syntaxError}
	for i, p := range f.Parameters {
		h.Variables = append(h.Variables, p.Name, "$"+strconv.Itoa(i+1))
	}
	if f.Result.Name == "trigger" {
		h.Variables = append(h.Variables, triggerVariables...)
	}
	return h
}

// syntaxError is CheckSyntax without the refusals: a function may never reach the statement.
func syntaxError(text string) *errcode.Error {
	if err := CheckSyntax(text); err != nil && asError(err).Code == errcode.SyntaxError {
		return asError(err)
	}
	return nil
}

// proceduralTokens splits PL/pgSQL into tokens. They are those of SQL, and "..".
func proceduralTokens(src string) (tokens []plpgsql.Token, err *errcode.Error) {
	for l := (lexer{src: src}); ; {
		t, err := l.next()
		if err != nil || t.kind == tokEnd {
			return tokens, err
		}
		kind := plpgsql.Symbol
		switch {
		case t.isOp(".") && l.byteAt(t.end) == '.':
			l.at++
			t.text, t.end = "..", l.at
		case t.kind == tokWord:
			kind = plpgsql.Word
		case t.kind == tokQuoted:
			kind = plpgsql.Name
		case t.kind == tokParam:
			kind, t.text = plpgsql.Name, "$"+t.text
		case t.kind == tokString:
			kind = plpgsql.String
		}
		tokens = append(tokens, plpgsql.Token{Kind: kind, Text: t.text, Pos: t.pos, End: t.end})
	}
}

// ResultOf returns the type of a routine's results, with the fields of a row if they are known. element is as in TypeOf.
func (s *Schema) ResultOf(f *Routine, element uint32) pgtype.Field {
	result := s.Types.field("", s.TypeOf(f.Result, element))
	if outputs := f.Outputs(); len(outputs) > 1 || f.Procedure {
		for i, p := range outputs {
			if p.Name == "" {
				p.Name = "column" + strconv.Itoa(i+1)
			}
			result.Fields = append(result.Fields, s.Types.field(p.Name, s.TypeOf(p.Type, element)))
		}
	} else {
		result.Fields, _ = s.Fields(result.Type.OID)
	}
	return result
}

// parameters returns the input parameters of a routine in SQL as the variables of its body.
func (s *Schema) parameters(f *Routine) *Variables {
	return &Variables{Conflict: "use_column", Find: func(qualifier, name string) (*pgtype.Field, error) {
		for i, p := range f.Inputs() {
			t := s.valueType(p.Type, 0)
			if (qualifier == "" || qualifier == BareName(f.Name)) && (name == p.Name || name == "$"+strconv.Itoa(i+1)) {
				return &pgtype.Field{Name: p.Name, Type: t}, nil
			}
			if fields, _ := s.Fields(t.OID); qualifier != "" && qualifier == p.Name {
				for _, field := range fields {
					if field.Name == name {
						return &field, nil
					}
				}
			}
		}
		return nil, nil
	}}
}

// checkBody refuses a routine whose body has an error that can be found without executing it. schema has the routine.
func (r *resolver) checkBody(schema *Schema, f *Routine) {
	var err error
	if f.Language == "plpgsql" {
		_, err = f.Program()
	} else {
		err = r.checkStatements(schema, f)
	}
	if err != nil && r.err == nil {
		r.err = asError(err).At(0)
	}
}

func (r *resolver) checkStatements(schema *Schema, f *Routine) error {
	statements, err := Split(f.Body)
	if err != nil {
		return err
	}
	known := f.Settings == nil // the types and names are those of a call
	for _, p := range f.Parameters {
		known = known && !p.Type.isPolymorphic()
	}
	last := &Plan{}
	for _, s := range statements {
		if err := syntaxError(s.Text); err != nil {
			return err
		}
		if !known {
			continue
		}
		o := r.options
		o.ParamTypes, o.Variables = nil, schema.parameters(f)
		if last, err = schema.Plan(s.Text, o); err != nil {
			return err
		}
		known = !last.Schema
	}
	if known && !returns(last.Columns, schema.ResultOf(f, 0)) {
		return errcode.Newf(errcode.InvalidFunctionDefinition, "return type mismatch in function declared to return %s", schema.showDeclared(f.Result)).
			WithDetail("The final statement must return columns of that type.")
	}
	return nil
}

// returns reports whether the columns of a query can be the result of a function.
func returns(columns []ResultColumn, result pgtype.Field) bool {
	fits := func(c ResultColumn, t pgtype.Type) bool { // a literal has become a text
		return c.Type.OID == pgtype.Text || pgtype.HasRows(c.Type.OID) && pgtype.HasRows(t.OID) || pgtype.CastOf(c.Type.OID, t.OID) >= assigned
	}
	switch {
	case result.Type.OID == pgtype.Void, len(columns) == 1 && fits(columns[0], result.Type):
		return true
	case result.Fields == nil:
		return result.Type.OID == pgtype.Record && columns != nil
	case len(columns) != len(result.Fields):
		return false
	}
	for i, c := range columns {
		if !fits(c, result.Fields[i].Type) {
			return false
		}
	}
	return true
}
