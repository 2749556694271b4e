package sqlplan

import "testing"

// TestCatalogIsLocal: what reads the system catalogues cannot write, and cannot be in a command with statements that do.
func TestCatalogIsLocal(t *testing.T) {
	schema := emptySchema()
	for _, sql := range []string{"SELECT * FROM pg_class", "SELECT pg_get_userbyid(10)", "SELECT 'pg_class'::regclass", "SELECT current_setting('jit')"} {
		plan, err := schema.Plan(sql, Options{})
		if err != nil {
			t.Errorf("%s: %v", sql, err)
		} else if !plan.Local {
			t.Errorf("%s is not local", sql)
		}
		if _, err := schema.Plan("CREATE VIEW v AS "+sql, Options{}); err == nil {
			t.Errorf("%s can be a view", sql)
		}
	}
}

// TestOwnNamesDoNotHide: the SQL of a function of pgcatalog is inserted beside the user's tables, whose names may be those
// that it uses itself.
func TestOwnNamesDoNotHide(t *testing.T) {
	plan, err := emptySchema().Plan("SELECT pg_collation_is_visible(c.oid) FROM pg_class c", Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := `SELECT (SELECT 1 FROM pg_catalog.pg_collation AS "c 1" ` +
		`WHERE "c 1"."oid" = c."oid") FROM pg_catalog.pg_class AS c`
	if plan.SQL != want {
		t.Errorf("the plan is %s\nwant        %s", plan.SQL, want)
	}
}
