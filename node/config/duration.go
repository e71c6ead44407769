package config

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"godwit/internal/lazyregexp"
)

// durationPattern matches a duration with optional weeks and days in front of Go's own units.
var durationPattern = lazyregexp.New(`^(?:([0-9]{1,4})w)?(?:([0-9]{1,5}(?:\.[0-9]+)?)d)?([0-9.].*)?$`)

// ParseDuration is [time.ParseDuration] with the additional units w and d: "90m", "7d", "1w2d12h".
func ParseDuration(s string) (time.Duration, error) {
	if d, err := time.ParseDuration(s); err == nil {
		return d, nil
	}
	if _, err := strconv.ParseUint(s, 10, 64); err == nil {
		return 0, fmt.Errorf("missing unit in duration %q; use %[1]ss, %[1]sm, %[1]sh or %[1]sd", s)
	}
	invalid := fmt.Errorf("invalid duration %q: expected a value such as 90m, 24h or 7d", s)
	m := durationPattern().FindStringSubmatch(s)
	if m == nil || m[1]+m[2] == "" {
		return 0, invalid
	}
	weeks, _ := strconv.ParseFloat(m[1], 64) // 0 if absent
	days, _ := strconv.ParseFloat(m[2], 64)
	rest, err := time.ParseDuration("0s" + m[3])
	whole := (7*weeks + days) * float64(24*time.Hour)
	if err != nil || whole+float64(rest) >= math.MaxInt64 {
		return 0, invalid
	}
	return time.Duration(whole) + rest, nil
}
