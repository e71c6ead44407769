package cli

import (
	"cmp"
	"errors"
	"strings"

	"godwit/node/config"
	"godwit/transfer/link"
)

// Bytes is a flag that holds a number of bytes.
type Bytes = config.ByteSize

// Rate is a rate limit flag. Its value is either a schedule or a byte rate such as "10M" or, equivalently, "10M/s".
type Rate struct {
	// Bytes is the limit in bytes per second; 0 means no limit.
	Bytes    int64
	Schedule string
}

func (r *Rate) String() string { return cmp.Or(r.Schedule, Bytes(r.Bytes).String()) }

// Type implements [pflag.Value].
func (r *Rate) Type() string { return "rate" }

// Set implements [pflag.Value].
func (r *Rate) Set(s string) error {
	*r = Rate{}
	if strings.EqualFold(s, "off") {
		return nil
	}
	if !strings.Contains(s, ":") {
		return (*Bytes)(&r.Bytes).Set(strings.TrimSuffix(s, "/s"))
	}
	r.Schedule = strings.Join(strings.Fields(s), " ")
	if invalid := link.CheckSchedule(r.Schedule); invalid != nil {
		return errors.New(invalid.Message)
	}
	return nil
}
