package cli

import (
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/node/config"
)

// ParseDuration parses a positive duration, such as "90m", "7d" or "1w2d12h".
func ParseDuration(s string) (time.Duration, error) {
	d, err := config.ParseDuration(s)
	if err == nil && d <= 0 {
		return 0, fmt.Errorf("%q is not a positive duration", s)
	}
	return d, err
}

// OptionalDuration parses the value of a flag with [ParseDuration]. It returns nil if the value is empty.
func OptionalDuration(flag, text string) (*durationpb.Duration, error) {
	if text == "" {
		return nil, nil
	}
	d, err := ParseDuration(text)
	if err != nil {
		return nil, Usagef("%s: %v", flag, err)
	}
	return durationpb.New(d), nil
}

// DurationValue returns a flag value for a duration that also accepts days and weeks.
func DurationValue(value *time.Duration) pflag.Value { return durationFlag{value: value} }

// TimeoutValue is like [DurationValue], but a number without a unit means seconds, as in curl and wget.
func TimeoutValue(value *time.Duration) pflag.Value {
	return durationFlag{value: value, bareSeconds: true}
}

type durationFlag struct {
	value       *time.Duration
	bareSeconds bool
}

func (f durationFlag) String() string { return f.value.String() }
func (f durationFlag) Type() string   { return "duration" }

func (f durationFlag) Set(s string) (err error) {
	if _, err := strconv.ParseFloat(s, 64); err == nil && f.bareSeconds {
		s += "s"
	}
	*f.value, err = config.ParseDuration(s)
	return err
}

// Duration is a flag that holds a duration in the syntax of [ParseDuration]. It is 0 if the flag
// was not given.
type Duration time.Duration

// Value returns d as a time.Duration.
func (d Duration) Value() time.Duration { return time.Duration(d) }

func (d Duration) String() string {
	if d == 0 {
		return ""
	}
	return d.Value().String()
}

// Type implements [pflag.Value].
func (d Duration) Type() string { return "duration" }

// Set implements [pflag.Value].
func (d *Duration) Set(s string) error {
	parsed, err := ParseDuration(s)
	*d = Duration(parsed)
	return err
}
