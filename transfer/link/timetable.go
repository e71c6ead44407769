package link

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/request"
)

// Unlimited is the rate of a link without a limit.
const Unlimited int64 = math.MaxInt64

// Rates are limits in bytes per second; 0 stops all transfers.
type Rates struct{ Down, Up int64 }

// Of returns the rate for a direction.
func (r Rates) Of(d request.Direction) int64 {
	if d == request.Upload {
		return r.Up
	}
	return r.Down
}

func (r Rates) capped(by Rates) Rates { return Rates{min(r.Down, by.Down), min(r.Up, by.Up)} }

// Timetable is a weekly schedule of a link's rates. The zero Timetable has no limit.
type Timetable struct{ changes []weeklyChange }

// weeklyChange sets new rates at a minute of the week.
type weeklyChange struct {
	day    time.Weekday
	minute int
	rates  Rates
}

// maxChanges is the maximum number of changes in a timetable: one per hour of the week.
const maxChanges = 7 * 24

// ParseTimetable parses a schedule in the format of rclone's --bwlimit. The text is either a single
// rate or a list of changes.
//
// A single rate is written "10M", "1M:10M" (up:down) or "off". Changes are written "08:00,512K
// 19:00,10M 23:00,off" or "Mon-08:00,1M Sat-00:00,off". The days of a change may be a range, as in
// "Mon-Fri-08:00,1M"; a change without a day applies every day. In a change, the rate 0 stops all
// transfers.
func ParseTimetable(text string) (Timetable, error) {
	words := strings.Fields(text)
	if _, _, err := parseTime(text); err == nil {
		return Timetable{}, fmt.Errorf("missing rate in %q: expected a value such as %s,512K", text, text)
	}
	if len(words) == 1 && !strings.Contains(words[0], ",") {
		rates, err := ParseRates(words[0])
		return Timetable{[]weeklyChange{{rates: rates}}}, err
	}
	var t Timetable
	for _, word := range words {
		when, limit, ok := strings.Cut(word, ",")
		if !ok {
			return Timetable{}, fmt.Errorf("missing comma in %q: expected a value such as 08:00,512K", word)
		}
		days, minute, err := parseTime(when)
		if err != nil {
			return Timetable{}, err
		}
		rates, err := parseRates(limit, parseChangedRate)
		if err != nil {
			return Timetable{}, err
		}
		for _, day := range days {
			t.changes = append(t.changes, weeklyChange{day, minute, rates})
		}
	}
	return t, t.sort()
}

func (t *Timetable) sort() error {
	byTime := func(a, b weeklyChange) int { return (int(a.day)*24*60 + a.minute) - (int(b.day)*24*60 + b.minute) }
	slices.SortFunc(t.changes, byTime)
	for i := 1; i < len(t.changes); i++ {
		if c := t.changes[i]; byTime(t.changes[i-1], c) == 0 {
			return fmt.Errorf("duplicate rate for %s %02d:%02d", c.day, c.minute/60, c.minute%60)
		}
	}
	if len(t.changes) > maxChanges {
		return fmt.Errorf("too many rate changes per week: %d (maximum %d)", len(t.changes), maxChanges)
	}
	return nil
}

// parseTime reads "08:00", "Mon-08:00" or "Mon-Fri-08:00".
func parseTime(text string) (days []time.Weekday, minute int, err error) {
	i := strings.LastIndex(text, "-")
	clock, err := time.Parse("15:04", text[i+1:])
	if err != nil {
		return nil, 0, fmt.Errorf("invalid time %q; use a value such as 08:00, Mon-08:00 or Mon-Fri-08:00", text)
	}
	first := time.Sunday
	last := time.Saturday
	if i >= 0 {
		from, to, isRange := strings.Cut(text[:i], "-")
		if !isRange {
			to = from
		}
		if first, err = parseDay(from); err == nil {
			last, err = parseDay(to)
		}
		if err != nil {
			return nil, 0, err
		}
	}
	for day := first; ; day = (day + 1) % 7 {
		days = append(days, day)
		if day == last {
			return days, clock.Hour()*60 + clock.Minute(), nil
		}
	}
}

// parseDay reads the English name of a day, or its first letters.
func parseDay(text string) (time.Weekday, error) {
	for day := time.Sunday; day <= time.Saturday; day++ {
		name := day.String()
		if len(text) >= 3 && len(text) <= len(name) && strings.EqualFold(text, name[:len(text)]) {
			return day, nil
		}
	}
	return 0, fmt.Errorf("invalid day %q; use Mon, Tue, Wed, Thu, Fri, Sat or Sun", text)
}

// ParseRates parses upload and download rates in the format used by [ParseTimetable], but without a time of day.
func ParseRates(text string) (Rates, error) { return parseRates(text, parseRate) }

// parseRates reads "10M" for both directions, or "1M:10M" for up and down.
func parseRates(text string, parse func(string) (int64, error)) (Rates, error) {
	up, down, both := strings.Cut(text, ":")
	if !both {
		down = up
	}
	upRate, err := parse(up)
	if err != nil {
		return Rates{}, err
	}
	downRate, err := parse(down)
	return Rates{Down: downRate, Up: upRate}, err
}

// parseRate parses a single rate that is not part of a schedule. It rejects 0 as ambiguous, because other tools use 0
// to mean no limit.
func parseRate(text string) (int64, error) {
	if strings.EqualFold(text, "off") {
		return Unlimited, nil
	}
	rate, err := content.ParseSize(strings.TrimSuffix(text, "/s"))
	switch {
	case err != nil:
		return 0, fmt.Errorf("invalid rate %q; use a value such as 512K or 10M (bytes per second, powers of 1024), or off for no limit", text)
	case rate == 0:
		return 0, errors.New("rate 0 is ambiguous: use off for no limit, or 00:00,0 to stop transfers")
	}
	return rate, nil
}

// parseChangedRate parses the rate in a schedule entry. It rejects a number without a unit, which rclone interprets as
// KiB.
func parseChangedRate(text string) (int64, error) {
	text = strings.TrimSuffix(text, "/s")
	switch last := text[max(0, len(text)-1):]; {
	case text == "0":
		return 0, nil
	case last >= "0" && last <= "9":
		return 0, fmt.Errorf("missing unit in rate %q: use %sK for KiB per second, or %sB for bytes", text, text, text)
	}
	return parseRate(text)
}

// change is a rate change at a specific time.
type change struct {
	at    time.Time
	rates Rates
}

// changesNear returns the changes from the week before now to the week after it, in order.
func (t Timetable) changesNear(now time.Time) []change {
	out := make([]change, 0, 3*len(t.changes))
	year, month, today := now.Date()
	for _, c := range t.changes {
		for _, week := range []int{-7, 0, 7} {
			day := today + int(c.day-now.Weekday()) + week
			out = append(out, change{clockTime(now.Location(), year, month, day, c.minute), c.rates})
		}
	}
	slices.SortStableFunc(out, func(a, b change) int { return a.at.Compare(b.at) })
	return out
}

// At returns the rates at now, in now's location.
func (t Timetable) At(now time.Time) Rates {
	rates := Rates{Unlimited, Unlimited}
	for _, m := range t.changesNear(now) {
		if m.at.After(now) {
			break
		}
		rates = m.rates
	}
	return rates
}

// Next returns the time of the next rate change, or the zero time if there is none.
func (t Timetable) Next(now time.Time) time.Time {
	for _, m := range t.changesNear(now) {
		if m.at.After(now) {
			return m.at
		}
	}
	return time.Time{}
}

// HasNoRates reports whether every rate in the schedule is either 0 or unlimited.
func (t Timetable) HasNoRates() bool {
	return !slices.ContainsFunc(t.changes, func(c weeklyChange) bool { return c.rates != Rates{} && c.rates != Rates{Unlimited, Unlimited} })
}

// NextOpen returns the next time at which the rate for direction d changes to a nonzero value, or the zero time if
// there is none.
func (t Timetable) NextOpen(now time.Time, d request.Direction) time.Time {
	for _, m := range t.changesNear(now) {
		if m.at.After(now) && m.rates.Of(d) > 0 {
			return m.at
		}
	}
	return time.Time{}
}
