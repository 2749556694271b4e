package pgnum

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Format implements to_char() of numerics and integers.
func (d Decimal) Format(format string) ([]byte, error) {
	t, err := parseTemplate(format)
	switch {
	case err != nil:
		return nil, err
	case t.has("RN"):
		return t.writeRoman(d), nil
	case t.has("EEEE"):
		exponent := d.magnitude()
		d.scale += exponent
		return t.writeScientific(fmt.Sprintf("%se%+03d", d.rounded(t.fraction), exponent), d.IsFinite()), nil
	}
	d.scale -= t.shift
	return t.write(d.rounded(t.fraction).String()), nil
}

// FormatFloat implements to_char() of a float that has so many digits.
func FormatFloat(f float64, digits int, format string) ([]byte, error) {
	t, err := parseTemplate(format)
	switch {
	case err != nil:
		return nil, err
	case t.has("RN"):
		return t.writeRoman(Float(math.RoundToEven(f), -1)), nil
	case t.has("EEEE"):
		return t.writeScientific(strconv.FormatFloat(f, 'e', t.fraction, 64), !math.IsInf(f, 0)), nil
	}
	if f *= math.Pow10(t.shift); math.IsInf(f, 0) {
		t.fraction = max(min(t.fraction, digits-len("Infinity")), 0)
		return t.write(Float(f, -1).String()), nil
	}
	t.fraction = max(min(t.fraction, digits-len(strconv.FormatFloat(math.Abs(f), 'f', 0, 64))), 0)
	return t.write(strconv.FormatFloat(f, 'f', t.fraction, 64)), nil
}

// overflown is what stands for a number that does not fit.
func overflown(whole, fraction int) string {
	return strings.Repeat("#", whole) + "." + strings.Repeat("#", fraction)
}

func (t *template) writeScientific(number string, finite bool) []byte {
	if !finite {
		number = overflown(t.whole, t.fraction+len("e+00"))
	}
	if number[0] != '-' {
		number = " " + number
	}
	return []byte(number)
}

func (t *template) writeRoman(d Decimal) []byte {
	const width, largest = 15, 3999
	roman := strings.Repeat("#", width)
	if n, ok := d.Int64(); ok && n >= 1 && n <= largest {
		roman = ""
		letters := strings.Fields("M CM D CD C XC L XL X IX V IV I")
		for i, worth := range []int64{1000, 900, 500, 400, 100, 90, 50, 40, 10, 9, 5, 4, 1} {
			roman, n = roman+strings.Repeat(letters[i], int(n/worth)), n%worth
		}
	}
	w := numberWriter{template: t, out: []byte{}}
	for _, p := range t.parts {
		switch p.pattern {
		case "":
			w.add(p.text)
		case "RN":
			for range width - len(roman) {
				w.blank()
			}
			w.add(p.inCase(roman))
		case "L":
			w.add(" ")
		case ",", "MI", "PL":
			w.blank()
		}
	}
	return w.out
}

// inCase returns a text in upper case in the case of the pattern.
func (p templatePart) inCase(text string) string {
	if p.text != p.pattern {
		return strings.ToLower(text)
	}
	return text
}

// numberWriter puts the characters of a number into the places of a template.
type numberWriter struct {
	*template
	out           []byte
	sign          string // + or -
	number        string // without the sign
	padding       int    // the places before the first digit
	needed        int    // the length of number without the zeros that FM removes
	before, after string // the signs beside the digits, until they are written
	inDigits      bool   // the last place got a digit
}

func (w *numberWriter) add(s string) { w.out = append(w.out, s...) }

func (w *numberWriter) blank() {
	if !w.has("FM") {
		w.add(" ")
	}
}

// write formats a number that has the template's scale.
func (t *template) write(number string) []byte {
	w := t.newWriter(number)
	place := 0
	for _, p := range t.parts {
		switch p.pattern {
		case "":
			w.add(p.text)
		case "9", "0", ".":
			if !w.place(place, p.pattern) {
				return w.out
			}
			place++
		case ",":
			if w.inDigits {
				w.add(",")
			} else {
				w.blank()
			}
		case "L":
			w.add(" ")
		case "MI", "PL", "SG":
			if strings.Contains(signsOf[p.pattern], w.sign) {
				w.add(w.sign)
			} else {
				w.blank()
			}
		case "TH":
			if w.sign == "+" && isDigit(w.number[0]) && !t.has(".") {
				w.add(p.inCase(OrdinalSuffix(w.number)))
			}
		}
	}
	return w.out
}

// OrdinalSuffix returns ST, ND, RD or TH for the digits of a number.
func OrdinalSuffix(digits string) string {
	n := len(digits)
	if last := digits[n-1]; last >= '1' && last <= '3' && (n == 1 || digits[n-2] != '1') {
		return []string{"ST", "ND", "RD"}[last-'1']
	}
	return "TH"
}

func (t *template) newWriter(number string) *numberWriter {
	t.whole += t.shift
	w := &numberWriter{template: t, out: []byte{}, sign: "+", number: number}
	if number[0] == '-' {
		w.sign, w.number = "-", number[1:]
	}
	whole, _, _ := strings.Cut(w.number, ".")
	if w.padding = t.whole - len(whole); w.padding < 0 {
		w.number, w.padding = overflown(t.whole, t.fraction), 0
	}
	w.needed = math.MaxInt
	if t.has("FM") && t.has(".") && strings.Contains(w.number, ".") {
		w.needed = max(len(strings.TrimRight(w.number, "0")), min(t.lastZero-w.padding+1, len(w.number)))
	}
	switch {
	case t.has("MI", "SG"):
	case t.has("S") && t.beforeSign < t.whole:
		w.before = w.sign
	case t.has("S"):
		w.after = w.sign
	case w.sign == "-" && t.has("PR"):
		w.before, w.after = "<", ">"
	case w.sign == "-":
		w.before = "-"
	case t.has("FM"):
	case t.has("PR"):
		w.before, w.after = " ", " "
	default:
		w.before = " "
	}
	return w
}

// place fills a place for a digit or the point. It reports whether the number is long enough: PostgreSQL ends the text otherwise.
func (w *numberWriter) place(place int, pattern string) bool {
	at := place - w.padding
	loneZero := at == 0 && w.number[0] == '0' && w.firstZero < 0 && w.fraction > 0
	w.inDigits = false
	if at < 0 && (w.firstZero < 0 || place < w.firstZero) || loneZero && w.needed != len("0.") {
		w.blank()
		return true
	}
	w.add(w.before)
	w.before = ""
	switch {
	case at < 0:
		w.add("0")
		w.inDigits = true
	case at >= w.needed && pattern != "0":
	case at >= len(w.number):
		return false
	default:
		w.add(w.number[at : at+1])
		w.inDigits = w.number[at] != '.' && !loneZero
	}
	last := w.whole + w.fraction
	if !w.has(".") {
		last--
	}
	if place == last {
		w.add(w.after)
	}
	return true
}
