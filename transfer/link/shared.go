package link

import (
	"slices"
	"time"
)

// Shared is the state of a link that all nodes share.
type Shared struct {
	Usage Usage `record:"usage"`
	// Openings lists the most recent manual overrides, newest first.
	Openings []Opening `record:"openings"`
}

// Opening is a period during which a user manually overrides a link's restrictions. The link's rates and budget still
// apply, but its schedule and cost policies do not.
type Opening struct {
	At    time.Time `record:"time"`
	Until time.Time `record:"until"`
	By    string    `record:"by"`
}

// maxOpenings is the maximum number of entries in Shared.Openings.
const maxOpenings = 20

// Opened returns a copy of s that records o as the most recent manual override of the link's restrictions. The oldest
// override is dropped if the list is full.
func (s Shared) Opened(o Opening) Shared {
	s.Openings = slices.Insert(slices.Clone(s.Openings[:min(len(s.Openings), maxOpenings-1)]), 0, o)
	return s
}

// OpenUntil returns when the most recent manual override of the link's restrictions expires, or the zero time if there
// is none; see [Opening].
func (s Shared) OpenUntil() time.Time {
	if len(s.Openings) == 0 {
		return time.Time{}
	}
	return s.Openings[0].Until
}
