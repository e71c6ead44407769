package cli

import (
	"testing"
	"time"
)

func TestParseStart(t *testing.T) {
	cet := time.FixedZone("CET", 3600)
	now := time.Date(2026, 12, 31, 21, 0, 0, 0, cet)
	for text, want := range map[string]string{
		"22:00":                "2026-12-31T22:00:00+01:00",
		"21:00":                "2027-01-01T21:00:00+01:00",
		"8:30":                 "2027-01-01T08:30:00+01:00",
		"2027-02-01 08:30":     "2027-02-01T08:30:00+01:00",
		"2027-02-01T08:30:00Z": "2027-02-01T08:30:00Z",
		"90m":                  "2026-12-31T22:30:00+01:00",
		"1d":                   "2027-01-01T21:00:00+01:00",
	} {
		if got, err := parseStart(text, now); err != nil || got.Format(time.RFC3339) != want {
			t.Errorf("%s is %s, %v; want %s", text, got.Format(time.RFC3339), err, want)
		}
	}
	for _, text := range []string{"", "tonight", "25:00", "-2h", "10"} {
		if got, err := parseStart(text, now); err == nil {
			t.Errorf("%q is %s", text, got)
		}
	}
}
