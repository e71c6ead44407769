package link

import (
	"testing"
	"time"

	"godwit/transfer"
	"godwit/transfer/request"
)

func TestBudgetBounds(t *testing.T) {
	for _, tt := range []struct {
		every           Period
		from            int
		now, start, end string
	}{
		{Month, 1, "2026-02-28 23:59 CET", "2026-02-01 00:00 CET", "2026-03-01 00:00 CET"},
		{Month, 0, "2026-03-01 00:00 CET", "2026-03-01 00:00 CET", "2026-04-01 00:00 CEST"},
		{Month, 31, "2026-02-28 00:00 CET", "2026-02-28 00:00 CET", "2026-03-31 00:00 CEST"},
		{Month, 31, "2028-02-28 12:00 CET", "2028-01-31 00:00 CET", "2028-02-29 00:00 CET"},
		{Month, 31, "2026-04-30 00:00 CEST", "2026-04-30 00:00 CEST", "2026-05-31 00:00 CEST"},
		{Month, 15, "2026-01-14 12:00 CET", "2025-12-15 00:00 CET", "2026-01-15 00:00 CET"},
		{Month, 15, "2026-12-15 12:00 CET", "2026-12-15 00:00 CET", "2027-01-15 00:00 CET"},
		{Day, 0, "2026-03-29 12:00 CEST", "2026-03-29 00:00 CET", "2026-03-30 00:00 CEST"},
		{Day, 0, "2026-10-25 02:30 CET", "2026-10-25 00:00 CEST", "2026-10-26 00:00 CET"},
		{Day, 0, "2026-12-31 00:00 CET", "2026-12-31 00:00 CET", "2027-01-01 00:00 CET"},
	} {
		start, end := Budget{Period: tt.every, FirstDay: tt.from}.Bounds(mustTime(t, tt.now))
		if !start.Equal(mustTime(t, tt.start)) || !end.Equal(mustTime(t, tt.end)) {
			t.Errorf("%s from %d at %s: %s to %s", tt.every, tt.from, tt.now, start, end)
		}
	}
}

// TestPeriodsMeet checks every day of four years: each time is in one period, and the next period
// begins where it ends.
func TestPeriodsMeet(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "America/Havana", "Pacific/Apia"} { // some skip a midnight
		here := mustLocation(t, zone)
		for from := 0; from <= 31; from++ {
			budget := Budget{Period: Month, FirstDay: from}
			if from == 0 {
				budget.Period = Day
			}
			for day := range 4 * 366 {
				now := time.Date(2025, 1, 1+day, 12, 0, 0, 0, here)
				start, end := budget.Bounds(now)
				next, _ := budget.Bounds(end)
				last, lastEnd := budget.Bounds(end.Add(-time.Second))
				if start.After(now) || !end.After(now) || !next.Equal(end) || !last.Equal(start) || !lastEnd.Equal(end) {
					t.Fatalf("%+v at %s: %s to %s, then %s", budget, now, start, end, next)
				}
			}
		}
	}
}

// TestUsage sets the clock forward by a year and back.
func TestUsage(t *testing.T) {
	today := mustTime(t, "2026-01-01 00:00 CET")
	later := mustTime(t, "2027-01-01 00:00 CET")
	var u Usage
	u = u.Add(today, 5).Add(later, 1).Add(today, 2)
	if u.Bytes(today) != 7 || u.Bytes(later) != 1 {
		t.Errorf("used %d and %d, want 7 and 1", u.Bytes(today), u.Bytes(later))
	}
	before := u
	for day := range 30 {
		u = u.Add(today.AddDate(0, 0, day), 1)
	}
	if len(u) != maxUsage || u.Bytes(today.AddDate(0, 0, 29)) != 1 || before.Bytes(today) != 7 {
		t.Errorf("%d periods are remembered: %v", len(u), u)
	}
}

// TestDecide checks the table in docs/links.md.
func TestDecide(t *testing.T) {
	const gib = 1 << 30
	lte := &Link{
		Name: "lte", Location: mustLocation(t, "Europe/Berlin"), Rates: Rates{Unlimited, Unlimited}, Class: Metered,
		Budget: Budget{Bytes: 100 * gib, Period: Month, Reserve: 10},
	}
	with := func(change func(*Link)) *Link {
		l := *lte
		change(&l)
		return &l
	}
	free := with(func(l *Link) {
		l.Class = Free
		l.Budget = Budget{}
	})
	expensive := with(func(l *Link) { l.Class = Expensive })
	closed := with(func(l *Link) { l.Timetable = mustTimetable(t, "06:00,0 20:00,off") })
	noon := mustTime(t, "2026-04-16 12:00 CEST") // in the middle of the month
	const run, cost, system = transfer.PauseReason(""), transfer.PauseCostedNetwork, transfer.PauseSystemPolicy
	for name, tt := range map[string]struct {
		link                          *Link
		used                          int64
		open                          bool
		unrestricted, usually, always transfer.PauseReason
		until                         string
	}{
		"free":           {free, 500, false, run, run, run, ""},
		"on pace":        {lte, 60, false, cost, run, run, ""},
		"ahead of pace":  {lte, 70, false, cost, cost, run, "2026-04-19 07:12 CEST"},
		"reserve":        {lte, 90, false, cost, cost, run, "2026-05-01 00:00 CEST"},
		"used up":        {lte, 100, false, cost, cost, cost, "2026-05-01 00:00 CEST"},
		"expensive":      {expensive, 0, false, cost, cost, run, ""},
		"closed":         {closed, 0, false, system, system, system, "2026-04-16 20:00 CEST"},
		"opened":         {closed, 90, true, run, run, run, ""},
		"opened in vain": {closed, 100, true, cost, cost, cost, "2026-05-01 00:00 CEST"},
	} {
		start, _ := tt.link.Budget.Bounds(noon)
		q := Query{Now: noon.UTC(), Direction: request.Download, Usage: Usage{{start, tt.used * gib}}}
		if tt.open {
			q.OpenUntil = noon.Add(time.Hour)
		}
		for policy, want := range map[request.CostPolicy]transfer.PauseReason{
			request.CostUnrestrictedOnly: tt.unrestricted, request.CostDefault: tt.usually, request.CostAlways: tt.always,
		} {
			q.Cost = policy
			got := tt.link.Decide(q)
			if got.Pause != want || (got.Message == "") != (want == run) {
				t.Errorf("%s, %s: %+v, want %q", name, policy, got, want)
			}
			if policy == request.CostDefault && tt.until != "" {
				if late := got.Until.Sub(mustTime(t, tt.until)); late < 0 || late > time.Minute {
					t.Errorf("%s: until %s, want %s", name, got.Until, tt.until)
				}
				q := q
				q.Now = got.Until
				if again := tt.link.Decide(q); again.Pause != run {
					t.Errorf("%s: at %s it still waits: %+v", name, got.Until, again)
				}
			}
		}
	}
	if got := closed.Decide(Query{Now: noon}).Message; got != "network link lte is closed, until 20:00 CEST" {
		t.Errorf(`Decide on a closed link says %q, want "network link lte is closed, until 20:00 CEST"`, got)
	}
	if got := closed.RatesAt(noon, false).Up; got != 0 {
		t.Errorf("%d bytes a second through a closed link", got)
	}
	if got := closed.RatesAt(noon, true).Up; got != Unlimited {
		t.Errorf("%d bytes a second through an opened link", got)
	}
}

func TestFind(t *testing.T) {
	links := []*Link{
		{Name: "rest"},
		{Name: "domain", Hosts: []string{"*.Example.com"}},
		{Name: "host", Hosts: []string{"other.org", "cdn.example.com"}},
	}
	for host, want := range map[string]string{
		"cdn.example.com": "host", "www.example.com": "domain", "example.com": "rest", "other.org": "host",
	} {
		if got := Find(links, host); got == nil || got.Name != want {
			t.Errorf("%s is reached over %v, want %s", host, got, want)
		}
	}
	if got := Find(links[1:], "example.com"); got != nil {
		t.Errorf("example.com is reached over %s", got.Name)
	}
}
