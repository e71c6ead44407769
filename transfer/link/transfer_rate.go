package link

import (
	"slices"
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file handles per-transfer rate limits, which are either a number or a schedule in the node's local time.

// CheckSchedule checks the rate schedule of a transfer, which may be "".
func CheckSchedule(schedule string) *errcode.Error {
	if schedule == "" {
		return nil
	}
	const field, maxLength = "limitRateSchedule", 8 << 10
	if len(schedule) > maxLength {
		return errcode.Invalid(errcode.Rate, field, "schedule must not exceed %d bytes", maxLength)
	}
	table, err := ParseTimetable(schedule)
	if err != nil {
		return errcode.Invalid(errcode.Rate, field, "%s", err)
	}
	for _, direction := range []request.Direction{request.Download, request.Upload} {
		var rates []int64
		for _, c := range table.changes {
			if rate := c.rates.Of(direction); rate > 0 {
				rates = append(rates, rate)
			}
		}
		if len(rates) == 0 {
			return errcode.Invalid(errcode.Rate, field, "schedule never allows transfers to run")
		}
		if least := slices.Min(rates); least < request.LeastRate {
			return errcode.Invalid(errcode.Rate, field, "rate must be at least %d bytes per second, got %d", request.LeastRate, least)
		}
	}
	return nil
}

// scheduleOf returns a spec's parsed schedule, which must have passed CheckSchedule.
func scheduleOf(spec *request.Spec) Timetable {
	table, _ := ParseTimetable(spec.RateSchedule) // it was checked when the transfer was created
	return table
}

// OwnRate returns the rate limit of a transfer at now, in bytes per second; 0 means no limit. At
// times when the schedule stops the transfer (see [DecideOwn]), OwnRate returns the previous limit,
// which applies to the bytes still in flight.
func OwnRate(spec *request.Spec, now time.Time) int64 {
	if spec.RateSchedule == "" {
		return spec.RateLimit
	}
	rate := Unlimited
	for _, c := range scheduleOf(spec).changesNear(now.Local()) {
		if r := c.rates.Of(spec.Direction); r > 0 && !c.at.After(now) {
			rate = r
		}
	}
	if rate == Unlimited {
		return 0
	}
	return rate
}

// DecideOwn decides whether a transfer's own schedule allows it to run at now.
func DecideOwn(spec *request.Spec, now time.Time) Decision {
	if spec.RateSchedule == "" {
		return Decision{}
	}
	table := scheduleOf(spec)
	now = now.Local()
	if table.At(now).Of(spec.Direction) > 0 {
		return Decision{}
	}
	until := table.NextOpen(now, spec.Direction)
	return Decision{transfer.PauseSystemPolicy, until, "paused by the --limit-rate schedule until " + FormatTime(now, until)}
}
