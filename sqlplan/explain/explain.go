// Package explain writes SQLite's query plans in the formats of PostgreSQL's EXPLAIN.
package explain

import (
	"encoding/json"
	"fmt"
	"html"
	"slices"
	"strings"
	"time"
)

// Format is the value of the option FORMAT.
type Format uint8

// The formats.
const (
	Text Format = iota
	JSON
	YAML
	XML
)

// FormatNamed returns the format with a name in lower case.
func FormatNamed(name string) (Format, bool) {
	i := slices.Index([]string{"text", "json", "yaml", "xml"}, name)
	return Format(max(i, 0)), i >= 0
}

// Options are those options of EXPLAIN that have an effect.
type Options struct {
	Format  Format
	Analyze bool // execute the statement, and show its number of rows
	Verbose bool // show SQLite's SQL
	Timing  bool // show the time beside the rows
	Summary bool // show the time at the end
}

// Node is a line of SQLite's plan (https://sqlite.org/eqp.html), or a statement with such lines.
type Node struct {
	Name     string
	SQL      string // of a statement
	Children []*Node
}

// Report is what EXPLAIN has found.
type Report struct {
	Options
	Root *Node
	// With Analyze:
	Rows int64
	Time time.Duration
}

// Lines returns the rows of EXPLAIN's result. Formats other than Text have one.
func (r *Report) Lines() []string {
	milliseconds := float64(r.Time.Microseconds()) / 1000
	if r.Format == Text {
		lines := r.text(nil, r.Root, "")
		if r.Timing {
			lines[0] += fmt.Sprintf(" (actual time=%.3f rows=%d loops=1)", milliseconds, r.Rows)
		} else if r.Analyze {
			lines[0] += fmt.Sprintf(" (actual rows=%d loops=1)", r.Rows)
		}
		if r.Summary {
			lines = append(lines, fmt.Sprintf("Execution Time: %.3f ms", milliseconds))
		}
		return lines
	}
	plan := r.object(r.Root)
	if r.Analyze {
		plan = slices.Insert(plan, 1, property{"Actual Rows", r.Rows}, property{"Actual Loops", 1})
	}
	if r.Timing {
		plan = slices.Insert(plan, 1, property{"Actual Total Time", milliseconds})
	}
	query := object{{"Plan", plan}}
	if r.Summary {
		query = append(query, property{"Execution Time", milliseconds})
	}
	switch r.Format {
	case JSON:
		return []string{inJSON([]object{query}, "\n")}
	case YAML:
		return []string{inYAML([]object{query}, "\n")[1:]}
	}
	return []string{`<explain xmlns="http://www.postgresql.org/2009/explain">` + inXML("Query", query, "\n  ") + "\n</explain>"}
}

func (r *Report) text(lines []string, n *Node, prefix string) []string {
	lines = append(lines, prefix+n.Name)
	indent := strings.Repeat(" ", len(prefix)+2)
	if r.Verbose && n.SQL != "" {
		lines = append(lines, indent+"SQL: "+n.SQL)
	}
	for _, child := range n.Children {
		lines = r.text(lines, child, indent+"->  ")
	}
	return lines
}

// object has properties in their order. A value is a string, a number, an object or a []object.
type object []property

type property struct {
	name  string
	value any
}

func (r *Report) object(n *Node) object {
	o := object{{"Node Type", n.Name}}
	if r.Verbose && n.SQL != "" {
		o = append(o, property{"SQL", n.SQL})
	}
	var children []object
	for _, child := range n.Children {
		children = append(children, r.object(child))
	}
	if children != nil {
		o = append(o, property{"Plans", children})
	}
	return o
}

// inJSON returns a value in JSON. Like inYAML and inXML, it begins each further line with newline.
func inJSON(value any, newline string) string {
	var parts []string
	inner := newline + "  "
	switch v := value.(type) {
	case object:
		for _, p := range v {
			parts = append(parts, inner+`"`+p.name+`": `+inJSON(p.value, inner))
		}
		return "{" + strings.Join(parts, ",") + newline + "}"
	case []object:
		for _, o := range v {
			parts = append(parts, inner+inJSON(o, inner))
		}
		return "[" + strings.Join(parts, ",") + newline + "]"
	}
	text, _ := json.Marshal(value) // strings and finite numbers cannot fail
	return string(text)
}

func inYAML(value any, newline string) string {
	var b strings.Builder
	inner := newline + "  "
	switch v := value.(type) {
	case object:
		for _, p := range v {
			b.WriteString(newline + p.name + ":" + inYAML(p.value, inner))
		}
	case []object:
		for _, o := range v {
			b.WriteString(newline + "- " + inYAML(o, inner)[len(inner):])
		}
	default:
		return " " + inJSON(value, "")
	}
	return b.String()
}

func inXML(name string, value any, newline string) string {
	var b strings.Builder
	switch v := value.(type) {
	case object:
		for _, p := range v {
			b.WriteString(inXML(strings.ReplaceAll(p.name, " ", "-"), p.value, newline+"  "))
		}
		b.WriteString(newline)
	case []object:
		for _, o := range v {
			b.WriteString(inXML("Plan", o, newline+"  "))
		}
		b.WriteString(newline)
	default:
		b.WriteString(html.EscapeString(fmt.Sprint(value)))
	}
	return newline + "<" + name + ">" + b.String() + "</" + name + ">"
}
