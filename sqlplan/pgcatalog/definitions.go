package pgcatalog

import (
	"embed"
	"regexp"
	"strings"
	"sync"
)

// Function is a function that is written in SQL, and read by the planner wherever it is called.
type Function struct {
	Name, Result string
	Args         []string // the names of the types
	Body         string   // an expression with $1, $2 …
}

//go:embed functions*.sql views*.sql
var files embed.FS

// definitions returns the text of all files with functions and views.
var definitions = sync.OnceValue(func() string {
	var all strings.Builder
	entries, _ := files.ReadDir(".") // embedded files can always be read
	for _, e := range entries {
		text, _ := files.ReadFile(e.Name())
		all.Write(text)
	}
	return all.String()
})

var createFunction = regexp.MustCompile(`(?s)CREATE FUNCTION (\w+)\(([^)]*)\) RETURNS ([^\n]+)\nRETURN (.*?);(?:\n|$)`)

// Functions returns the functions by name. The caller must not change them.
var Functions = sync.OnceValue(func() map[string][]Function {
	byName := map[string][]Function{}
	for _, m := range createFunction.FindAllStringSubmatch(definitions(), -1) {
		f := Function{Name: m[1], Result: m[3], Body: m[4]}
		for arg := range strings.SplitSeq(m[2], ",") {
			if arg = strings.TrimSpace(arg); arg != "" {
				f.Args = append(f.Args, arg)
			}
		}
		byName[f.Name] = append(byName[f.Name], f)
	}
	return byName
})

var createView = regexp.MustCompile(`(?s)CREATE VIEW (\w+)\.(\w+) AS\n(.*?);(?:\n|$)`)

var views = sync.OnceValue(func() map[[2]string]string {
	byName := map[[2]string]string{}
	for _, m := range createView.FindAllStringSubmatch(definitions(), -1) {
		byName[[2]string{m[1], m[2]}] = m[3]
	}
	return byName
})

// Query returns the query of a relation that is a view here, and "" for others.
func (r *Relation) Query() string { return views()[[2]string{r.Schema, r.Name}] }
