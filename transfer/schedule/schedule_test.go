package schedule

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestCronTimes(t *testing.T) {
	const layout = "2006-01-02T15:04"
	for _, tc := range []struct{ name, cron, times string }{ // the times are in UTC; the first is now
		{"daily", "0 3 * * *", "2026-01-01T03:00 2026-01-02T03:00 2026-01-03T03:00"},
		{"name", "@weekly", "2026-01-01T00:00 2026-01-04T00:00"},
		{"weekday 7", "0 0 * * 7", "2026-01-01T00:00 2026-01-04T00:00 2026-01-11T00:00"},
		{"range to 7", "0 0 * * 6-7", "2026-01-01T00:00 2026-01-03T00:00 2026-01-04T00:00 2026-01-10T00:00"},
		{"range to Sunday", "0 0 * * SAT-SUN", "2026-01-01T00:00 2026-01-03T00:00 2026-01-04T00:00 2026-01-10T00:00"},
		{"step that misses 7", "0 0 * * 2-7/4", "2026-01-01T00:00 2026-01-03T00:00 2026-01-06T00:00"},
		{"day or weekday", "0 0 2 * 7", "2026-01-01T00:00 2026-01-02T00:00 2026-01-04T00:00"},
		{"leap day", "0 0 29 2 *", "2026-01-01T00:00 2028-02-29T00:00"},
		{"skipped time", "CRON_TZ=Europe/Berlin 30 2 * * *", "2026-03-28T01:30 2026-03-29T01:00 2026-03-30T00:30"},
		{"skipped times", "CRON_TZ=Europe/Berlin 0,30 2,3 * * *", "2026-03-29T00:00 2026-03-29T01:00 2026-03-29T01:30 2026-03-30T00:00"},
		{"skipped midnight", "TZ=America/Santiago @daily", "2026-09-05T04:00 2026-09-06T04:00 2026-09-07T03:00"},
		{"repeated time", "CRON_TZ=Europe/Berlin 30 2 * * *", "2026-10-24T00:30 2026-10-25T00:30 2026-10-26T01:30"},
		{"in the repeated hour", "CRON_TZ=Europe/Berlin 30 2 * * *", "2026-10-25T01:10 2026-10-26T01:30"},
		{"repeated in the west", "CRON_TZ=America/New_York 30 1 * * *", "2026-11-01T00:00 2026-11-01T05:30 2026-11-02T06:30"},
		{"hourly", "CRON_TZ=Europe/Berlin 30 * * * *", "2026-10-24T23:30 2026-10-25T00:30 2026-10-25T01:30 2026-10-25T02:30"},
	} {
		if e := Check(0, tc.cron); e != nil {
			t.Errorf("%s: Check(%q) = %v, want nil", tc.name, tc.cron, e)
		}
		times := strings.Fields(tc.times)
		now, _ := time.Parse(layout, times[0])
		for _, want := range times[1:] {
			if now = Next(0, tc.cron, time.Time{}, now); now.Format(layout) != want {
				t.Errorf("%s: got %v, want %s", tc.name, now, want)
			}
		}
	}
}

func TestNext(t *testing.T) {
	started := time.Date(2026, 1, 1, 0, 0, 0, 0, time.FixedZone("east", 2*3600))
	now := started.Add(90 * time.Minute)
	for name, tc := range map[string]struct{ got, want time.Time }{
		"no schedule":  {Next(0, "", started, now), time.Time{}},
		"invalid":      {Next(0, "0 25 * * *", started, now), time.Time{}},
		"interval":     {Next(time.Hour, "", started, now), started.Add(time.Hour)},
		"first run":    {Next(time.Hour, "", time.Time{}, now), now},
		"default zone": {Next(0, "0 3 * * *", started, now), started.Add(3 * time.Hour)},
	} {
		if !tc.got.Equal(tc.want) {
			t.Errorf("%s: got %v, want %v", name, tc.got, tc.want)
		}
	}
}

var invalidCron = []string{
	" ", "now and then", "0 25 * * *", "0 0 * * 8", "0 0 * * 8-7", "0 0 * * 1-7/0", "0 0 30 2 *", "0 0 0 * * *",
	"@every 1h", "TZ=UTC", "TZ=UTC\t", "CRON_TZ=Nowhere 0 0 * * *", strings.Repeat("1,", 200) + "1 * * * *",
}

func TestCheckNamesTheField(t *testing.T) {
	for _, cron := range invalidCron {
		if e := Check(0, cron); e == nil || e.Field != "cron" {
			t.Errorf("Check(0, %q) = %v, want an error in the field cron", cron, e)
		}
	}
	for _, every := range []time.Duration{-time.Hour, time.Second, maxInterval + 1} {
		if e := Check(every, ""); e == nil || e.Field != "every" {
			t.Errorf(`Check(%v, "") = %v, want an error in the field every`, every, e)
		}
	}
	if Check(time.Hour, "@daily") == nil || Check(time.Minute, "") != nil || Check(0, "") != nil {
		t.Error("a schedule is an interval, an expression or neither")
	}
}

func FuzzCron(f *testing.F) {
	for _, cron := range append(invalidCron, "*/5 * * * *", "CRON_TZ=Australia/Lord_Howe 15 2 * * 5-7/2") {
		f.Add(cron, uint32(0))
	}
	f.Fuzz(func(t *testing.T, cron string, seconds uint32) {
		now := time.Date(2026, 1, 1, 0, 0, int(seconds%(1<<30)), 0, time.UTC)
		next := Next(0, cron, time.Time{}, now)
		if cron == "" || Check(0, cron) != nil {
			return
		}
		if !next.After(now) {
			t.Fatalf("%q after %v is due at %v", cron, now, next)
		}
		if again := Next(0, cron, time.Time{}, now.Add(next.Sub(now)/2)); !again.Equal(next) {
			t.Fatalf("%q after %v is due at %v, but halfway there at %v", cron, now, next, again)
		}
	})
}
