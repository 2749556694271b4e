package pgtime

import (
	"archive/zip"
	"bytes"
	_ "embed" // for zoneinfo.zip
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/errcode"
)

// zoneinfo is the IANA time zone database, release 2025c, as packed in the Go distribution (lib/time). Package time
// would prefer the machine's own files, and nodes could differ in their local times.
//
//go:embed zoneinfo.zip
var zoneinfo []byte

// zones has the files of zoneinfo by their names in lower case, and the zones that were loaded.
var zones struct {
	once   sync.Once
	files  map[string]*zip.File
	loaded sync.Map // lower-case name → *time.Location
}

func openZones() {
	archive, err := zip.NewReader(bytes.NewReader(zoneinfo), int64(len(zoneinfo)))
	if err != nil {
		panic("pgtype: the embedded time zones are damaged: " + err.Error())
	}
	zones.files = make(map[string]*zip.File, len(archive.File))
	for _, f := range archive.File {
		if !strings.HasSuffix(f.Name, "/") {
			zones.files[strings.ToLower(f.Name)] = f
		}
	}
}

// ZoneNames returns the IANA names of all time zones, sorted.
func ZoneNames() (names []string) {
	zones.once.Do(openZones)
	for _, f := range zones.files {
		names = append(names, f.Name)
	}
	slices.Sort(names)
	return names
}

// LoadLocation returns the time zone for a value of SET TIME ZONE: an IANA name in any case, hours east of UTC
// ("-3.5"), or a POSIX offset, which counts hours west of UTC ("UTC+3", "<+05>-05").
func LoadLocation(name string) (*time.Location, error) {
	switch {
	case name == "UTC" || name == "":
		return time.UTC, nil
	}
	folded := strings.ToLower(name)
	if loc, ok := zones.loaded.Load(folded); ok {
		return loc.(*time.Location), nil
	}
	zones.once.Do(openZones)
	if f := zones.files[folded]; f != nil {
		loc, err := readZone(f)
		if err == nil {
			zones.loaded.Store(folded, loc)
		}
		return loc, err
	}
	if loc, ok := fixedLocation(name); ok {
		return loc, nil
	}
	return nil, errcode.Newf(errcode.InvalidParameterValue, "time zone %s not recognized", quote(name))
}

func readZone(f *zip.File) (*time.Location, error) {
	if f.Name == "UTC" {
		return time.UTC, nil
	}
	r, err := f.Open()
	if err != nil {
		return nil, errcode.Newf(errcode.InternalError, "time zone %q cannot be read: %v", f.Name, err)
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	if err == nil {
		var loc *time.Location
		if loc, err = time.LoadLocationFromTZData(f.Name, data); err == nil {
			return loc, nil
		}
	}
	return nil, errcode.Newf(errcode.InternalError, "time zone %q cannot be read: %v", f.Name, err)
}

// MaxZoneSeconds is PostgreSQL's largest offset from UTC, 15:59:59.
const MaxZoneSeconds = 16*3600 - 1

// fixedLocation parses a number of hours or a POSIX offset without daylight saving time.
func fixedLocation(name string) (*time.Location, bool) {
	if hours, err := strconv.ParseFloat(name, 64); err == nil && hours >= -16 && hours <= 16 {
		return FixedZone(int(hours * 3600))
	}
	rest := name
	if strings.HasPrefix(rest, "<") {
		_, after, ok := strings.Cut(rest, ">")
		if !ok {
			return nil, false
		}
		rest = after
	} else {
		rest = strings.TrimLeft(rest, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ")
	}
	if rest == "" {
		return nil, false
	}
	negative := rest[0] == '-'
	if negative || rest[0] == '+' {
		rest = rest[1:]
	}
	seconds, n, ok := ParseOffset([]byte(rest))
	if !ok || n != len(rest) {
		return nil, false
	}
	if !negative { // POSIX counts hours west of UTC
		seconds = -seconds
	}
	return FixedZone(seconds)
}

// FixedZone returns a zone with PostgreSQL's name for it, such as "<+05:30>-05:30".
func FixedZone(seconds int) (*time.Location, bool) {
	if seconds > MaxZoneSeconds || seconds < -MaxZoneSeconds {
		return nil, false
	}
	if seconds == 0 {
		return time.UTC, true
	}
	name := append(AppendOffset([]byte{'<'}, seconds), '>')
	return time.FixedZone(string(AppendOffset(name, -seconds)), seconds), true
}

// ParseOffset reads H, HH, HHMM, HHMMSS, HH:MM or HH:MM:SS, and returns how many bytes it has read.
func ParseOffset(b []byte) (seconds, n int, ok bool) {
	var parts [3]int
	count := 0
	for count < 3 {
		start := n
		for n < len(b) && isDigit(b[n]) && n-start < 6 {
			n++
		}
		if n == start {
			return 0, 0, false
		}
		parts[count], _ = strconv.Atoi(string(b[start:n]))
		if width := n - start; count == 0 && width > 2 {
			switch width {
			case 3, 4:
				parts = [3]int{parts[0] / 100, parts[0] % 100, 0}
			case 6:
				parts = [3]int{parts[0] / 10000, parts[0] / 100 % 100, parts[0] % 100}
			default:
				return 0, 0, false
			}
			count = 3
			break
		}
		count++
		if n+1 >= len(b) || b[n] != ':' || !isDigit(b[n+1]) {
			break
		}
		if count < 3 {
			n++
		}
	}
	if parts[1] > 59 || parts[2] > 59 {
		return 0, 0, false
	}
	return parts[0]*3600 + parts[1]*60 + parts[2], n, true
}

// AppendOffset writes seconds east of UTC as +HH[:MM[:SS]].
func AppendOffset(dst []byte, seconds int) []byte {
	if seconds < 0 {
		dst = append(dst, '-')
		seconds = -seconds
	} else {
		dst = append(dst, '+')
	}
	dst = appendDigits(dst, seconds/3600, 2)
	if seconds%3600 != 0 {
		dst = appendDigits(append(dst, ':'), seconds/60%60, 2)
	}
	if seconds%60 != 0 {
		dst = appendDigits(append(dst, ':'), seconds%60, 2)
	}
	return dst
}
