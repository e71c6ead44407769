package request

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	defaultStableFor = time.Minute
	maxStableFor     = 30 * 24 * time.Hour
)

// Stability specifies how long a source file must be unchanged before it is copied. The zero value does not wait.
type Stability struct {
	Period time.Duration
	// ByAge is set for the default of moves, which exempts files that are renamed or are older than Period. A period
	// that the user chose is always observed, because some programs backdate a file while they write it.
	ByAge bool
}

// StabilityOf returns the stability for the option stable_for, which is nil if unset. A file server does not reveal
// that a file is open for writing, so a job that removes files from one waits by default.
func StabilityOf(option *time.Duration, source place.Scheme, removes bool) Stability {
	switch {
	case option != nil:
		return Stability{Period: *option}
	case removes && source.ServesFiles():
		return Stability{Period: defaultStableFor, ByAge: true}
	}
	return Stability{}
}

// Stability returns how long the transfer's source must be unchanged.
func (s *Spec) Stability() Stability {
	return StabilityOf(s.StableFor, s.Source.Scheme(), s.RemoveSource)
}

// Check returns an error for the given field if the period is out of range.
func (s Stability) Check(field string) *errcode.Error {
	if s.Period < 0 || s.Period > maxStableFor {
		return errcode.Invalid(errcode.Duration, field, "duration must be between 0 and 30 days")
	}
	return nil
}
