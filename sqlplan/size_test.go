package sqlplan

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// TestNestedForms nests forms whose translation may repeat an operand, for which @ stands. At this depth, a planner that doubles its
// work at each level never ends.
func TestNestedForms(t *testing.T) {
	const depth = 50
	schema := fuzzSchema(t, newEngine(t))
	schema.Level = feature.Newest
	for _, group := range []struct {
		statement, innermost string
		forms                []string
	}{
		{"SELECT @ FROM t GROUP BY id", "a", []string{
			"greatest(@, n)", "nullif(@, m)", "(@ BETWEEN 1 AND n)::int", "CASE @ WHEN 1 THEN 2 WHEN n THEN 3 END",
			"((@, 1) IS NULL)::int", "(@ < ALL (SELECT n))::int", "(@ = ANY (ARRAY[n, 1]))::int", "(n = ANY (ARRAY[@]))::int", "(ARRAY[@])[1]",
			"(ROW(@, 1)).f1", "(ROW((ROW(@, 1)).*)).f1", "((@, 1) < (SELECT 1, 2))::int", "(SELECT 1 LIMIT @)", "(SELECT @ AS z FROM kv GROUP BY 1 ORDER BY 1)",
			"(SELECT max(g) FROM generate_series(@, 3) g)", "(SELECT DISTINCT ON (1) @ FROM kv ORDER BY 1)", "unnest(ARRAY[@])", "(SELECT u FROM unnest(ARRAY[@]) u)",
			"(SELECT rank(1) WITHIN GROUP (ORDER BY v + @) FROM kv)", "((c + @ * interval '1s', c) OVERLAPS (c, c))::int", "(to_jsonb(@) ->> 0)::int",
		}},
		{"@", "SELECT a FROM t", []string{
			"SELECT a FROM (@) s GROUP BY CUBE (a)", "SELECT (@) AS a GROUP BY ROLLUP (1)", "(@) EXCEPT ALL SELECT 1", "WITH w AS (@) SELECT w.a FROM w, w v",
			"SELECT a FROM (@) s ORDER BY a FETCH FIRST ROW WITH TIES", "SELECT a FROM t WHERE a IN (@) FOR UPDATE", "SELECT s.a FROM kv, LATERAL (@ LIMIT v) s",
			"WITH RECURSIVE w AS ((@) UNION SELECT a FROM w) SELECT a FROM w", "SELECT ROW(s, s) AS a FROM (@) s",
		}},
		{"SELECT a FROM @", "t", []string{"(@ FULL JOIN t t# USING (a))", "(t t# NATURAL FULL JOIN @) j"}},
	} {
		for _, form := range group.forms {
			text := group.innermost
			for level := range depth {
				text = strings.NewReplacer("@", text, "#", strconv.Itoa(level)).Replace(form)
				if level > 0 && level < depth-1 {
					continue
				}
				_, err := schema.Plan(strings.Replace(group.statement, "@", text, 1), Options{})
				var e *errcode.Error
				if errors.As(err, &e) && (level == 0 || e.Code[:2] != "54") {
					t.Errorf("%s, %d times: %v", form, level+1, err)
				}
			}
		}
	}
}
