package link

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the zones of these tests, wherever they run

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/transfer/request"
)

const (
	kib = 1 << 10
	mib = 1 << 20
)

func mustLocation(t testing.TB, name string) *time.Location {
	t.Helper()
	loc, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return loc
}

func mustTimetable(t testing.TB, text string) Timetable {
	t.Helper()
	table, err := ParseTimetable(text)
	if err != nil {
		t.Fatalf("ParseTimetable(%q): %v, want no error", text, err)
	}
	return table
}

// mustTime parses a local time in Berlin or a UTC time: "2026-03-29 03:00 CEST".
func mustTime(t testing.TB, text string) time.Time {
	t.Helper()
	at, err := time.ParseInLocation("2006-01-02 15:04 MST", text, mustLocation(t, "Europe/Berlin"))
	if err != nil {
		t.Fatal(err)
	}
	return at.In(mustLocation(t, "Europe/Berlin"))
}

func TestTimetableAt(t *testing.T) {
	const nights = "08:00,512k 19:00,10M 23:00,off"
	for _, tt := range []struct {
		table, now string
		down, up   int64
	}{
		{"", "2026-01-01 12:00 CET", Unlimited, Unlimited},
		{"off", "2026-01-01 12:00 CET", Unlimited, Unlimited},
		{"10M", "2026-01-01 12:00 CET", 10 * mib, 10 * mib},
		{"1M/s:off", "2026-01-01 12:00 CET", Unlimited, mib},
		{nights, "2026-01-01 07:59 CET", Unlimited, Unlimited},
		{nights, "2026-01-01 08:00 CET", 512 * kib, 512 * kib},
		{nights, "2026-01-01 22:59 CET", 10 * mib, 10 * mib},
		{nights, "2026-01-02 00:00 CET", Unlimited, Unlimited},
		{"Mon-00:00,512K Fri-23:59,10M Sat-10:00,1M Sun-20:00,off", "2026-01-03 09:59 CET", 10 * mib, 10 * mib}, // a Saturday
		{"Mon-Fri-08:00,1M:2M Saturday-00:00,off", "2026-01-05 07:00 CET", Unlimited, Unlimited},
		{"Mon-Fri-08:00,1M:2M Saturday-00:00,off", "2026-01-09 23:00 CET", 2 * mib, mib},
		{"Fri-Mon-00:00,0 tue-00:00,off", "2026-01-04 12:00 CET", 0, 0},
		// Clocks go from 02:00 to 03:00.
		{"02:30,1M 03:30,2M", "2026-03-29 01:59 CET", 2 * mib, 2 * mib},
		{"02:30,1M 03:30,2M", "2026-03-29 03:00 CEST", mib, mib},
		{"02:15,3M 02:45,1M 03:30,2M", "2026-03-29 03:00 CEST", mib, mib},
		// Clocks go from 03:00 to 02:00: a change does not happen twice.
		{"02:30,1M 04:00,2M", "2026-10-25 02:29 CEST", 2 * mib, 2 * mib},
		{"02:30,1M 04:00,2M", "2026-10-25 02:30 CEST", mib, mib},
		{"02:30,1M 04:00,2M", "2026-10-25 02:10 CET", mib, mib},
		{"02:30,1M 04:00,2M", "2026-10-25 04:00 CET", 2 * mib, 2 * mib},
	} {
		got := mustTimetable(t, tt.table).At(mustTime(t, tt.now))
		if got != (Rates{Down: tt.down, Up: tt.up}) {
			t.Errorf("%q at %s: %+v, want %d down and %d up", tt.table, tt.now, got, tt.down, tt.up)
		}
	}
}

func TestTimetableOpens(t *testing.T) {
	for _, tt := range []struct{ table, now, want string }{
		{"08:00,0 18:00,1M", "2026-01-01 08:00 CET", "2026-01-01 18:00 CET"},
		{"08:00,0 18:00,0:1M 20:00,1M:0", "2026-01-01 08:00 CET", "2026-01-01 18:00 CET"}, // down
		{"Mon-00:00,0 Fri-22:00,1M", "2026-01-05 00:00 CET", "2026-01-09 22:00 CET"},
		{"20:00,0 02:30,off", "2026-03-28 21:00 CET", "2026-03-29 03:00 CEST"},
		{"20:00,0 02:30,off", "2026-10-24 21:00 CEST", "2026-10-25 02:30 CEST"},
		{"00:00,0", "2026-01-01 08:00 CET", ""},
	} {
		got := mustTimetable(t, tt.table).NextOpen(mustTime(t, tt.now), request.Download)
		if (tt.want == "" && !got.IsZero()) || (tt.want != "" && !got.Equal(mustTime(t, tt.want))) {
			t.Errorf("%q at %s opens at %s, want %s", tt.table, tt.now, got, tt.want)
		}
	}
}

// TestInstant checks time zones whose clocks change at midnight.
func TestInstant(t *testing.T) {
	for _, tt := range []struct {
		place      string
		month, day int
		want       string
	}{
		{"Africa/Cairo", 4, 24, "2026-04-24T01:00:00+03:00"},      // there is no midnight
		{"America/Havana", 11, 1, "2026-11-01T00:00:00-04:00"},    // there are two
		{"Europe/Berlin", 13, 1, "2027-01-01T00:00:00+01:00"},     // the next year
		{"Pacific/Kiritimati", 1, 1, "2026-01-01T00:00:00+14:00"}, // far from UTC
	} {
		got := clockTime(mustLocation(t, tt.place), 2026, time.Month(tt.month), tt.day, 0)
		if got.Format(time.RFC3339) != tt.want {
			t.Errorf("%s: %s, want %s", tt.place, got.Format(time.RFC3339), tt.want)
		}
	}
}

func TestParseTimetableRefuses(t *testing.T) {
	for text, why := range map[string]string{
		"fast":                  "invalid rate",
		"0":                     "rate 0 is ambiguous",
		"0:10M":                 "rate 0 is ambiguous",
		"08:00,512":             "missing unit",
		"08:00":                 "missing rate",
		"08:00,":                "invalid rate",
		"08:00,1M 12:00":        "missing comma",
		"25:00,1M":              "invalid time",
		"Mo-08:00,1M":           "invalid day",
		"Mon-Fri-Sat-8:00,1M":   "invalid day",
		"8:00,1M 08:00,2M":      "duplicate rate",
		"08:00,1M Mon-08:00,2M": "duplicate rate for Monday 08:00",
	} {
		if _, err := ParseTimetable(text); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: %v, want %q", text, err, why)
		}
	}
}

// TestTimetableProperties checks random minutes of a year: changes happen at their local time, and
// a closed link opens at NextOpen.
func TestTimetableProperties(t *testing.T) {
	table := mustTimetable(t, "06:00,0 22:00,1M Sat-12:00,off")
	for _, name := range []string{"Europe/Berlin", "America/Havana", "Australia/Lord_Howe", "Africa/Cairo", "Asia/Kathmandu"} {
		loc := mustLocation(t, name)
		rapid.Check(t, func(t *rapid.T) {
			minute := rapid.IntRange(0, 366*24*60).Draw(t, "minute")
			now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(minute) * time.Minute).In(loc)
			closed := now.Hour() >= 6 && now.Hour() < 22 && (now.Weekday() != time.Saturday || now.Hour() < 12)
			if got := table.At(now).Down == 0; got != closed {
				t.Fatalf("closed at %s: %v", now, got)
			}
			if opens := table.NextOpen(now, request.Download); closed && (table.At(opens).Down == 0 || table.At(opens.Add(-time.Second)).Down != 0) {
				t.Fatalf("closed at %s, and does not open at %s", now, opens)
			}
		})
	}
}

func FuzzParseTimetable(f *testing.F) {
	for _, text := range []string{"08:00,512k 19:00,10M 23:00,off", "Mon-Fri-08:00,1M:2M", "off", "1:2"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if table, err := ParseTimetable(text); err == nil {
			if r := table.At(time.Unix(0, 0).UTC()); r.Down < 0 || r.Up < 0 {
				t.Errorf("%q has the rates %v", text, r)
			}
		}
	})
}
