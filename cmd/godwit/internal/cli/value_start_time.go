package cli

import (
	"fmt"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// StartTime is a flag that holds a future time, based on the local clock.
type StartTime struct{ time.Time }

// Add registers --start-at.
func (f *StartTime) Add(fs *pflag.FlagSet) {
	fs.Var(f, "start-at", "start no earlier than this `time`: 22:00, '2026-12-24 22:00', or 2h for two hours from now")
}

func (f *StartTime) String() string {
	if f.IsZero() {
		return ""
	}
	return f.Format(time.RFC3339)
}

// Type implements [pflag.Value].
func (f *StartTime) Type() string { return "time" }

// Set implements [pflag.Value].
func (f *StartTime) Set(text string) (err error) {
	f.Time, err = parseStart(text, time.Now())
	return err
}

// Message returns the time as a protobuf timestamp, or nil if it is not set.
func (f *StartTime) Message() *timestamppb.Timestamp {
	if f.IsZero() {
		return nil
	}
	return timestamppb.New(f.Time)
}

// parseStart parses a start time in one of three forms: a time of day, a date with a time, or a
// duration from now. A time of day means its next occurrence.
func parseStart(text string, now time.Time) (time.Time, error) {
	if clock, err := time.Parse("15:04", text); err == nil {
		year, month, day := now.Date()
		at := time.Date(year, month, day, clock.Hour(), clock.Minute(), 0, 0, now.Location())
		if !at.After(now) {
			at = time.Date(year, month, day+1, clock.Hour(), clock.Minute(), 0, 0, now.Location())
		}
		return at, nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04", "2006-01-02T15:04", "2006-01-02 15:04:05"} {
		if at, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return at, nil
		}
	}
	if wait, err := ParseDuration(text); err == nil {
		return now.Add(wait), nil
	}
	return time.Time{}, fmt.Errorf("invalid time %q; use 22:00, '2026-12-24 22:00', or 2h for two hours from now", text)
}
