package pgtime

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
)

// abbreviation is a time zone abbreviation with a fixed offset.
type abbreviation struct {
	seconds int // east of UTC
	summer  bool
}

// abbreviations and zoneOfAbbreviation are PostgreSQL's set Default (manual, appendix B.4).
var abbreviations = map[string]abbreviation{
	"acdt": {37800, true}, "acsst": {37800, true}, "acst": {34200, false}, "act": {-18000, false},
	"acwst": {31500, false}, "adt": {-10800, true}, "aedt": {39600, true}, "aesst": {39600, true},
	"aest": {36000, false}, "aft": {16200, false}, "akdt": {-28800, true}, "akst": {-32400, false},
	"almst": {25200, true}, "almt": {21600, false}, "amt": {-14400, false}, "ast": {-14400, false},
	"awsst": {32400, true}, "awst": {28800, false}, "azost": {0, true}, "azot": {-3600, false},
	"bdst": {7200, true}, "bdt": {21600, false}, "bnt": {28800, false}, "bort": {28800, false},
	"bot": {-14400, false}, "bra": {-10800, false}, "brst": {-7200, true}, "brt": {-10800, false},
	"bst": {3600, true}, "btt": {21600, false}, "cadt": {37800, true}, "cast": {34200, false},
	"cct": {28800, false}, "cdt": {-18000, true}, "cest": {7200, true}, "cet": {3600, false},
	"cetdst": {7200, true}, "chadt": {49500, true}, "chast": {45900, false}, "chut": {36000, false},
	"clst": {-10800, true}, "cot": {-18000, false}, "cst": {-21600, false}, "cxt": {25200, false},
	"ddut": {36000, false}, "eat": {10800, false}, "edt": {-14400, true}, "eest": {10800, true},
	"eet": {7200, false}, "eetdst": {10800, true}, "egst": {0, true}, "egt": {-3600, false}, "est": {-18000, false},
	"fet": {10800, false}, "fjst": {46800, true}, "fjt": {43200, false}, "fnst": {-3600, true},
	"fnt": {-7200, false}, "galt": {-21600, false}, "gamt": {-32400, false}, "gft": {-10800, false},
	"gilt": {43200, false}, "gmt": {0, false}, "hkt": {28800, false}, "hst": {-36000, false}, "ict": {25200, false},
	"idt": {10800, true}, "irt": {12600, false}, "ist": {7200, false}, "jayt": {32400, false},
	"jst": {32400, false}, "kdt": {36000, true}, "kgst": {21600, true}, "kst": {32400, false},
	"lhst": {37800, false}, "ligt": {36000, false}, "mart": {-34200, false}, "mdt": {-21600, true},
	"mest": {7200, true}, "mesz": {7200, true}, "met": {3600, false}, "metdst": {7200, true}, "mez": {3600, false},
	"mht": {43200, false}, "mmt": {23400, false}, "mpt": {36000, false}, "msd": {14400, true},
	"mst": {-25200, false}, "must": {18000, true}, "mut": {14400, false}, "mvt": {18000, false},
	"myt": {28800, false}, "ndt": {-9000, true}, "nft": {-12600, false}, "npt": {20700, false},
	"nst": {-12600, false}, "nzdt": {46800, true}, "nzst": {43200, false}, "nzt": {43200, false},
	"pdt": {-25200, true}, "pet": {-18000, false}, "pgt": {36000, false}, "pht": {28800, false},
	"pkst": {21600, true}, "pkt": {18000, false}, "pmdt": {-7200, true}, "pmst": {-10800, false},
	"pont": {39600, false}, "pst": {-28800, false}, "pwt": {32400, false}, "pyst": {-10800, true},
	"ret": {14400, false}, "sadt": {37800, true}, "sast": {7200, false}, "sct": {14400, false},
	"taht": {-36000, false}, "tft": {18000, false}, "tjt": {18000, false}, "tot": {46800, false},
	"trut": {36000, false}, "tvt": {43200, false}, "uct": {0, false}, "ulast": {32400, true}, "ut": {0, false},
	"utc": {0, false}, "uyst": {-7200, true}, "uyt": {-10800, false}, "uzst": {21600, true}, "uzt": {18000, false},
	"vut": {39600, false}, "wadt": {28800, true}, "wakt": {43200, false}, "wast": {25200, false},
	"wat": {3600, false}, "wdt": {32400, true}, "wet": {0, false}, "wetdst": {3600, true}, "wft": {43200, false},
	"wgst": {-7200, true}, "wgt": {-10800, false}, "xjt": {21600, false}, "yapt": {36000, false},
	"yekst": {21600, true}, "z": {0, false}, "zulu": {0, false},
}

// zoneOfAbbreviation has the abbreviations whose offset has changed: it is the one that the zone had at the time.
var zoneOfAbbreviation = map[string]string{
	"amst": "Asia/Yerevan", "anast": "Asia/Anadyr", "anat": "Asia/Anadyr", "arst": "America/Argentina/Buenos_Aires",
	"art": "America/Argentina/Buenos_Aires", "azst": "Asia/Baku", "azt": "Asia/Baku", "ckt": "Pacific/Rarotonga",
	"clt": "America/Santiago", "davt": "Antarctica/Davis", "easst": "Pacific/Easter", "east": "Pacific/Easter",
	"fkst": "Atlantic/Stanley", "fkt": "Atlantic/Stanley", "gest": "Asia/Tbilisi", "get": "Asia/Tbilisi",
	"gyt": "America/Guyana", "iot": "Indian/Chagos", "irkst": "Asia/Irkutsk", "irkt": "Asia/Irkutsk",
	"kgt": "Asia/Bishkek", "kost": "Pacific/Kosrae", "krast": "Asia/Krasnoyarsk", "krat": "Asia/Krasnoyarsk",
	"lhdt": "Australia/Lord_Howe", "lint": "Pacific/Kiritimati", "lkt": "Asia/Colombo", "magst": "Asia/Magadan",
	"magt": "Asia/Magadan", "mawt": "Antarctica/Mawson", "msk": "Europe/Moscow", "novst": "Asia/Novosibirsk",
	"novt": "Asia/Novosibirsk", "nut": "Pacific/Niue", "omsst": "Asia/Omsk", "omst": "Asia/Omsk",
	"petst": "Asia/Kamchatka", "pett": "Asia/Kamchatka", "pyt": "America/Asuncion", "sgt": "Asia/Singapore",
	"tkt": "Pacific/Fakaofo", "tmt": "Asia/Ashgabat", "ulat": "Asia/Ulaanbaatar", "vet": "America/Caracas",
	"vlast": "Asia/Vladivostok", "vlat": "Asia/Vladivostok", "volt": "Europe/Volgograd", "yakst": "Asia/Yakutsk",
	"yakt": "Asia/Yakutsk", "yekt": "Asia/Yekaterinburg",
}

// Zone is a time zone with a name in AT TIME ZONE or in a timestamp.
type Zone struct {
	Location *time.Location
	// abbreviation is set if the name is one whose offset has changed. Then it is not the zone's present time that counts, but
	// the offset that had this name.
	abbreviation string
}

// FindZone finds a time zone: an abbreviation, or what LoadLocation accepts.
func FindZone(name string) (Zone, error) {
	folded := strings.ToLower(name)
	if a, ok := abbreviations[folded]; ok {
		loc, _ := FixedZone(a.seconds)
		return Zone{Location: loc}, nil
	}
	if moving, ok := zoneOfAbbreviation[folded]; ok {
		loc, err := LoadLocation(moving)
		return Zone{loc, strings.ToUpper(name)}, err
	}
	if _, err := strconv.Atoi(name); err == nil { // hours west of UTC, unlike in SET TIME ZONE
		name = "UTC" + name
	}
	loc, err := LoadLocation(name)
	return Zone{Location: loc}, err
}

// InZone returns the local time of a timestamptz.
func (z Zone) InZone(t Timestamp) Timestamp {
	if z.abbreviation == "" || !t.Finite() {
		return t.InZone(z.Location)
	}
	return t + Timestamp(z.offsetNear(t))*Second
}

// FromZone is the inverse of InZone.
func (z Zone) FromZone(t Timestamp) Timestamp {
	utc := t.FromZone(z.Location)
	if z.abbreviation == "" || !t.Finite() {
		return utc
	}
	return t - Timestamp(z.offsetNear(utc))*Second
}

// offsetNear returns the offset that had the abbreviation last before t, else first after it, else the zone's offset at t.
func (z Zone) offsetNear(t Timestamp) int {
	at := time.Unix(floorDiv(int64(t), Second)+unixSeconds, 0).In(z.Location)
	_, seconds := at.Zone()
	for before := at; ; {
		if name, seconds := before.Zone(); name == z.abbreviation {
			return seconds
		}
		start, _ := before.ZoneBounds()
		if start.IsZero() {
			break
		}
		before = start.Add(-time.Second)
	}
	for after := at; after.Year() < 2040; { // later years repeat the rules of 2037
		_, end := after.ZoneBounds()
		if end.IsZero() {
			break
		}
		after = end
		if name, seconds := after.Zone(); name == z.abbreviation {
			return seconds
		}
	}
	return seconds
}

// NumericZone finds the time zone for make_timestamptz(), where an offset needs its sign.
func NumericZone(name string) (Zone, error) {
	if name != "" && isDigit(name[0]) {
		return Zone{}, errcode.Newf(errcode.InvalidParameterValue, "invalid input syntax for type numeric time zone: %s", quote(name)).
			WithHint(`Numeric time zones must have "-" or "+" as first character.`)
	}
	seconds, f := ParseDisplacement(name)
	switch f {
	case noFault:
		loc, _ := FixedZone(seconds)
		return Zone{Location: loc}, nil
	case zoneOverflow:
		return Zone{}, errcode.Newf(errcode.InvalidParameterValue, "numeric time zone %s out of range", quote(name))
	}
	return FindZone(name)
}
