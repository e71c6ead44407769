package cli

import (
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"godwit/node/config"
)

// ParseDuration reads a positive duration: "90m", "7d", "1w2d12h".
func ParseDuration(s string) (time.Duration, error) {
	d, err := config.ParseDuration(s)
	if err == nil && d <= 0 {
		return 0, fmt.Errorf("%q is not a positive duration", s)
	}
	return d, err
}

// DurationVar is like [pflag.FlagSet.DurationVar], but the flag also accepts days and weeks.
func DurationVar(fs *pflag.FlagSet, value *time.Duration, name string, preset time.Duration, usage string) {
	*value = preset
	fs.Var(durationFlag{value: value}, name, usage)
}

// TimeoutVar is like [DurationVar], but a number without a unit means seconds, as in curl and wget.
func TimeoutVar(fs *pflag.FlagSet, value *time.Duration, name string, preset time.Duration, usage string) {
	*value = preset
	fs.Var(durationFlag{value: value, bareSeconds: true}, name, usage)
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

// Value returns the time.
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
