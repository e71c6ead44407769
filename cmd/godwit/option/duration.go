package option

import (
	"fmt"
	"regexp"
	"strconv"
	"sync"
	"time"
)

// durationPattern matches a duration with optional weeks and days in front of Go's own units.
var durationPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:([0-9]{1,4})w)?(?:([0-9]{1,5})d)?(.*)$`) })

// ParseDuration reads a positive duration as Go writes it, with w and d besides:
// "90m", "7d", "1w2d12h".
func ParseDuration(s string) (time.Duration, error) {
	refused := fmt.Errorf("%q is no time such as 90m, 24h or 7d", s)
	m := durationPattern().FindStringSubmatch(s)
	if m == nil {
		return 0, refused
	}
	var d time.Duration
	for i, unit := range []time.Duration{7 * 24 * time.Hour, 24 * time.Hour} {
		if m[i+1] == "" {
			continue
		}
		n, err := strconv.Atoi(m[i+1])
		if err != nil {
			return 0, refused
		}
		d += time.Duration(n) * unit
	}
	if m[3] != "" {
		rest, err := time.ParseDuration(m[3])
		if err != nil || rest < 0 {
			return 0, refused
		}
		d += rest
	}
	if d <= 0 {
		return 0, refused
	}
	return d, nil
}

// Duration is a flag that holds a time as [ParseDuration] reads it; 0 if the flag was not given.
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
