package sqldump

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/sqltext"
)

func TestDecimalsForShell(t *testing.T) {
	const sql = "SELECT q_decimal_sum(p) FROM t WHERE (q_decimal_mul(p, n) COLLATE decimal) >= '0' ORDER BY 1 COLLATE decimal"
	const want = "SELECT sum(p) FROM t WHERE (CAST((p * n) AS NUMERIC)) >= '0' ORDER BY 1 COLLATE decimal"
	x := newTranslation(sql, func(name string) bool { return strings.HasPrefix(name, "q_") })
	if got := x.expression(sqltext.Tokens(sql)); got != want || !x.ok() {
		t.Errorf("%s; missing: %s", got, x.why())
	}
}
