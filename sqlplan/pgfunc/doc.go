// Package pgfunc has the SQL functions that Quorate supports: their signatures, for the planner, and the code of those
// that SQLite does not have or defines differently. The state machine registers that code on every connection.
//
// All nodes must compute the same results. So functions take the time and random numbers from the command (Context),
// never from the machine, and compute transcendental functions with integers (exact.go).
//
// # Internal functions
//
// The planner emits these functions. Lookup does not return those that start with q_, so that users cannot call them:
//
//	q_cast_T(x, from [, mod [, zone]])    explicit cast of x to T; from is the OID of
//	                                      x's type (0: by storage class), mod T's
//	                                      modifier (-1: none), zone the session's
//	                                      time zone. T is pgtype.InternalName.
//	q_cast_T_1(x, from [, …, style])      the same for dates, times and intervals from
//	                                      feature level 1 on; style is a pgtime.Style
//	q_assign_T(x, from [, mod [, zone]])  the same with the rules of assignment
//	q_add q_sub q_mul (x, y)              an error if integers overflow (22003), where
//	                                      SQLite returns a double
//	q_div q_mod (x, y)                    an error for a zero divisor (22012), where
//	                                      SQLite returns NULL; q_div truncates integers
//	q_neg(x)                              -x, or an error if it overflows
//	q_shl(x, n, bits), q_shr              << and >> of an integer with so many bits
//	q_numeric_add _sub _mul _div _mod     decimal arithmetic; _div does not truncate
//	q_decimal_add _sub _mul _div _pow _neg   the same for the exact form of numeric (decimal.go)
//	q_power(x, y)                         the operator ^
//	q_numeric_sum(array), q_numeric_avg   of the numerics in a JSON array, exactly: SQLite's
//	                                      sum() adds doubles
//	q_numeric_text(x, scale)              a numeric as text, with scale digits after the point
//	q_zone()                              UTC, for the session's time zone in a DEFAULT
//	q_zip(a, b, …)                        combines JSON arrays into one of rows, for unnest()
//	q_array(x, …), q_array_stack(t, a, …) ARRAY[x, …], and of arrays of type t
//	q_array_item(x), q_array_items(list)  for array_agg: see arraybuild.go
//	q_array_get(a, t, i, …), _set         a[i], and a with another a[i]; t is the OID of a's type
//	q_array_slice(a, t, form, i, …)       a[l:u]; see sliceBounds
//	q_array_any(x, op, all, a, t)         x op ANY (a), or ALL
//	q_array_join(a, b, t, u)              a || b
//	q_array_order(a, t)                   the key by which arrays are compared
//	q_array_elements(a, t)                a as a list for json_each
//	q_series(start, stop, step)           generate_series as an array; _numeric_, _time_
//	q_single(n, x)                        x, the value of a subquery; 21000 if n, the number
//	                                      of its rows, is more than one
//	like(pattern, x [, escape])           SQLite's operator LIKE with PostgreSQL's
//	                                      meaning: case matters, \ escapes
//	q_ilike(pattern, x [, escape])        ILIKE
//	regexp(pattern, x), q_iregexp         ~ and ~* (SQLite calls regexp for REGEXP)
//	q_timestamptz_add(t, interval, zone)  timestamptz + interval
//	q_timestamp_add(t, interval)          timestamp + interval
//	q_date_add_interval(d, interval)      date + interval, a timestamp
//	q_time_add(t, interval)               time + interval
//	q_timestamp_sub(t, u)                 the interval between two timestamps
//	q_date_add(d, days), q_date_sub(d, e) date + integer, date - date in days
//	q_interval_add(i, j)                  interval + interval
//	q_interval_neg(i)                     -interval; the planner subtracts by adding it
//	q_interval_order(i)                   the number by which intervals are compared
//	q_interval_mul(i, x), _div            interval * and / a number
//	random(), randomblob(n)               SQLite's, with the command's random numbers
//
// Integer arithmetic checks only the range of bigint. The planner casts results to integer and smallint, or stores them
// in a column, which checks the range too. PostgreSQL's random(), a double in [0,1), is q_random().
//
// A Function with TypeArgs gets its arguments, then the OID of each argument's type, then the time zone if it has
// TimeZone: concat(ts, 'x') is q_concat(ts, 'x', 1184, 25, zone).
//
// # Differences from PostgreSQL
//
// clock_timestamp() is now(): a command has only one time. docs/reference/scalar-types.md has the others.
package pgfunc
