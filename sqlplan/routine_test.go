package sqlplan

import "testing"

// FuzzProgram checks that any body of a function is either parsed or refused.
func FuzzProgram(f *testing.F) {
	f.Add(`<<a>> declare x constant int not null := 1; r record; y alias for x; begin for i in reverse 2..1 by 1 loop exit a when i = 1; end loop; return new; end a`)
	f.Add(`declare c cursor (k int) for select k; begin open c(k := 1); fetch prior from c into new; move forward all in c; close c; end`)
	f.Add(`begin select 1 into strict new.a; execute 'x' into new using 1; exception when sqlstate '22012' or others then raise '%', 1 using hint = 'h'; end`)
	f.Add(`begin case 1 when 1, 2 then new.a[1] := 2; else get diagnostics new.a = row_count; end case; foreach new slice 1 in array x loop end loop; end`)
	f.Fuzz(func(t *testing.T, body string) {
		routine := &Routine{Name: "f", Body: body, Result: DeclaredType{Name: "trigger"}, code: &compiled{}}
		if program, err := routine.Program(); (program == nil) == (err == nil) {
			t.Fatalf("the program is %v, and the error %v", program, err)
		}
	})
}
