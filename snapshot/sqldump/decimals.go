package sqldump

import "github.com/quorate/quorate/internal/sqltext"

// Exact numerics stay texts in sqlite3, which calculates with them as doubles.

// decimalTemplates has the equivalents of q_decimal_… with one argument.
var decimalTemplates = map[string]string{
	"neg": "(- $1)", "abs": "abs(#1)", "sign": "sign($1 + 0)", "ceil": "ceil(#1)", "floor": "floor(#1)", "sqrt": "sqrt(#1)", "exp": "exp(#1)",
	"ln": "ln(#1)", "log": "log10(#1)", "log10": "log10(#1)", "sum": "sum(#1)", "avg": "avg(#1)",
}

func init() {
	for name, template := range decimalTemplates {
		translations["q_decimal_"+name] = about(1, template)
	}
	for name := range set("add sub mul div mod quotient") {
		translations["q_decimal_"+name] = translations["q_numeric_"+name]
	}
	for name := range set("round trunc power") {
		translations["q_decimal_"+name] = translations["q_"+name]
	}
	translations["q_decimal_pow"] = translations["q_power"]
	for name := range set("q_decimal q_inexact q_nearest q_equal_number") {
		translations[name] = about(-1, "CAST(#1 AS NUMERIC)")
	}
}

// decimalOperand translates (x COLLATE decimal) before a comparison, and returns the number of its tokens, or 0. For the collation
// of sqlite3, 0.00 is greater than 0. The cast also converts the other operand (https://sqlite.org/datatype3.html#compaff).
func (x *translation) decimalOperand(tokens []sqltext.Token) (text string, n int) {
	if tokens[0].Text != "(" {
		return "", 0
	}
	end := sqltext.Closing(tokens, 0)
	if end < 4 || end+1 >= len(tokens) || !tokens[end-2].Is("COLLATE") || !tokens[end-1].Is("decimal") ||
		!tokens[end+1].Is("=", "<", ">", "<=", ">=", "<>", "IS", "IN", "NOT", "BETWEEN") {
		return "", 0
	}
	inside := tokens[1 : end-2]
	if inside[0].Is("SELECT", "WITH", "DISTINCT", "PARTITION", "ORDER") || ordered(inside) || len(sqltext.Split(inside)) > 1 {
		return "", 0
	}
	x.fidelity = near
	return "(CAST(" + x.text(inside) + " AS NUMERIC))", end + 1
}
