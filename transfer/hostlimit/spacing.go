package hostlimit

import (
	"slices"
	"time"
)

const (
	// The pause between the requests of one file doubles from firstSpacing to maxSpacing.
	firstSpacing = 250 * time.Millisecond
	maxSpacing   = 2 * time.Second
	// spacingMemory outlasts the delays between the attempts of a transfer.
	spacingMemory = 15 * time.Minute
	// subjectsOfAFile is how many names the work on one file may use, with its folders and temporary files.
	subjectsOfAFile = 8
)

// Spacing finds the pause that the requests for a single file need. A server that allows no burst refuses each
// attempt at the same request, which a [Learner] must take for a broken file. The file may indeed be broken, so
// the pause ends as soon as the login has other work. The zero value has no pause.
type Spacing struct {
	pause time.Duration
	// served is the time of the last response, unless that was a refusal. refused is that of the last refusal
	// that has closely followed a served request.
	served, refused time.Time
	// subjects has what was requested since the first such refusal, and wasRefused marks those that got one.
	subjects   [subjectsOfAFile]uint64
	wasRefused [subjectsOfAFile]bool
}

// Next returns when a request may begin if its login has no other.
func (s Spacing) Next() time.Time { return s.served.Add(s.pause) }

// AwaitsRetry reports whether the state is still needed for the next attempt.
func (s Spacing) AwaitsRetry(now time.Time) bool { return now.Sub(s.refused) < spacingMemory }

// After returns the state after a response.
func (s Spacing) After(e Event) Spacing {
	if e.InUse > 1 || !s.AwaitsRetry(e.Now) || s.indexFor(e.Subject) < 0 {
		s = Spacing{served: s.served}
	}
	i := s.indexFor(e.Subject)
	s.subjects[i] = e.Subject
	if e.Outcome != TooManyRequests && e.Outcome != Unavailable {
		s.served = e.Now
		return s
	}
	if e.InUse <= 1 && e.Began.Sub(s.served) < maxSpacing {
		if s.wasRefused[i] || s.pause > 0 {
			s.pause = min(max(2*s.pause, firstSpacing), maxSpacing)
		}
		s.wasRefused[i] = true
		s.refused = e.Now
	}
	s.served = time.Time{}
	return s
}

// indexFor returns the index of a subject, or else a free one, or -1.
func (s Spacing) indexFor(subject uint64) int {
	return slices.IndexFunc(s.subjects[:], func(other uint64) bool { return other == subject || other == 0 })
}
