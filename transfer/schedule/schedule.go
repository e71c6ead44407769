// Package schedule computes when syncs and warm sets run, from an interval or a cron expression. It never reads
// the clock.
//
// An expression has five fields (minute, hour, day of month, month, weekday) or is a name such as @daily. The
// prefix CRON_TZ=ZONE sets its time zone. Both 0 and 7 are Sunday.
//
// Daylight saving time is handled as in cron: a skipped time fires right after the gap, and a repeated time
// fires only once. Expressions that match every hour are not adjusted.
package schedule

import (
	"time"

	"godwit/transfer/errcode"
)

const (
	minInterval = time.Minute
	maxInterval = 366 * 24 * time.Hour
	maxCron     = 256 // bytes
)

// Check validates a schedule: an interval, a cron expression, or neither. The error names the
// field "every" or "cron".
func Check(every time.Duration, cron string) *errcode.Error {
	switch {
	case every != 0 && cron != "":
		return errcode.Invalid(errcode.Field, "cron", "specify either an interval or a cron expression, not both")
	case every != 0 && (every < minInterval || every > maxInterval):
		return errcode.Invalid(errcode.Duration, "every", "interval must be between 1 minute and 366 days, got %s", every)
	case cron == "":
		return nil
	}
	x, e := parse(cron)
	if e == nil && x.next(time.Unix(0, 0).UTC()).IsZero() {
		return errcode.Invalid(errcode.Duration, "cron", "cron expression never matches; check the day and month")
	}
	return e
}

// Next returns when the next run is due, or the zero time if there is no valid schedule.
//
// An interval is measured from started, the start of the last run, so the result may be in the
// past. If there was no run yet, the result is now. A cron expression is due at its first time
// after now. Without CRON_TZ it uses the time zone of now.
func Next(every time.Duration, cron string, started, now time.Time) time.Time {
	switch {
	case every > 0 && started.IsZero():
		return now
	case every > 0:
		return started.Add(every)
	case cron == "":
		return time.Time{}
	}
	x, e := parse(cron)
	if e != nil {
		return time.Time{}
	}
	return x.next(now)
}
