package schedule

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"godwit/transfer/errcode"
)

// everyHour is the hour bitmask of an expression that matches all hours.
const everyHour = 1<<24 - 1

var weekdays = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// expression is a parsed cron expression.
type expression struct{ cron.SpecSchedule }

func parse(text string) (expression, *errcode.Error) {
	fields := strings.Fields(text)
	switch {
	case len(text) > maxCron:
		return expression{}, errcode.Invalid(errcode.TooLarge, "cron", "cron expression must not exceed %d bytes", maxCron)
	case strings.Contains(text, "@every"):
		return expression{}, errcode.Invalid(errcode.Field, "cron", "@every is not supported; set an interval instead")
	case strings.Contains(text, "TZ=") && len(fields) < 2: // the library would panic
		return expression{}, errcode.Invalid(errcode.Field, "cron", "missing cron expression after the time zone")
	case len(fields) >= 5:
		fields[len(fields)-1] = sundayAsZero(fields[len(fields)-1])
	}
	parsed, err := cron.ParseStandard(strings.Join(fields, " "))
	spec, ok := parsed.(*cron.SpecSchedule)
	if !ok {
		return expression{}, errcode.Invalid(errcode.Duration, "cron", "invalid cron expression: %v", err)
	}
	return expression{*spec}, nil
}

// sundayAsZero rewrites a cron day-of-week field that uses 7 for Sunday, which the cron library does not accept.
func sundayAsZero(field string) string {
	parts := strings.Split(field, ",")
	for i, part := range parts {
		span, stepText, hasStep := strings.Cut(part, "/")
		from, to, isRange := strings.Cut(span, "-")
		if !isRange {
			to = from
		}
		step := 1
		if hasStep {
			step, _ = strconv.Atoi(stepText)
		}
		first := weekday(from)
		last := weekday(to)
		if first > 0 && strings.EqualFold(to, "sun") {
			last = 7
		}
		if last != 7 || first < 0 || first > last || step < 1 {
			continue
		}
		var days []string
		for day := first; day <= last; day += min(step, 8) {
			days = append(days, weekdays[day%7])
		}
		parts[i] = strings.Join(days, ",")
	}
	return strings.Join(parts, ",")
}

// weekday returns the number of a weekday, or -1.
func weekday(text string) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return slices.Index(weekdays, strings.ToLower(text))
}

// next returns the first time after now that matches the expression, or the zero time if there is none.
func (x expression) next(now time.Time) time.Time {
	if x.Hour&everyHour == everyHour {
		return x.Next(now)
	}
	zone := x.Location
	if zone == time.Local {
		zone = now.Location()
	}
	x.Location = time.UTC // search wall-clock times, ignoring DST gaps and repeats
	for reading := x.Next(clockAt(now, zone)); !reading.IsZero(); reading = x.Next(reading) {
		if due := firstReached(reading, zone); due.After(now) {
			return due.In(now.Location())
		}
	}
	return time.Time{}
}

// clockAt returns the wall-clock time in zone at t, represented as a time in UTC.
func clockAt(t time.Time, zone *time.Location) time.Time {
	_, offset := t.In(zone).Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// firstReached converts the wall-clock time reading to the first instant at which it occurs in zone. If daylight saving
// time skips that time, it returns the instant at which the clock jumps past it.
func firstReached(reading time.Time, zone *time.Location) time.Time {
	withOffsetOf := func(t time.Time) time.Time { return reading.Add(t.Sub(clockAt(t, zone))) }
	early := withOffsetOf(reading.AddDate(0, 0, -1))
	late := withOffsetOf(reading.AddDate(0, 0, 1))
	for _, t := range []time.Time{early, late} {
		if clockAt(t, zone).Equal(reading) {
			return t
		}
	}
	endOfGap, _ := early.In(zone).ZoneBounds()
	return endOfGap
}
