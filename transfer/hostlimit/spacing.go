package hostlimit

import (
	"slices"
	"time"
)

const (
	// The delay between requests for one file doubles from firstSpacing to maxSpacing.
	firstSpacing = 250 * time.Millisecond
	maxSpacing   = 2 * time.Second
	// spacingMemory is how long the state is kept. It exceeds the delay between a transfer's attempts.
	spacingMemory = 15 * time.Minute
	// subjectsOfAFile is the number of distinct resources that may be requested to transfer a single file, including
	// folders and temporary files.
	subjectsOfAFile = 8
)

// Spacing determines the delay between the requests needed to transfer a single file. A server that allows no bursts
// rejects the same request in every attempt, which a [Learner] cannot distinguish from a broken file. Since the file
// may really be broken, the delay is dropped as soon as other files are requested with the same credentials. The zero
// value imposes no delay.
type Spacing struct {
	pause time.Duration
	// served is the time of the last response, or zero if that response was a rejection. refused is the last time that
	// a request was rejected right after a successful one, which suggests that the server allows no bursts.
	served, refused time.Time
	// subjects holds the resources requested since the first rejection that closely followed a successful request.
	// wasRefused marks those that were rejected.
	subjects   [subjectsOfAFile]uint64
	wasRefused [subjectsOfAFile]bool
}

// Next returns the earliest start time for a request when the login has no other requests in progress.
func (s Spacing) Next() time.Time { return s.served.Add(s.pause) }

// AwaitsRetry reports whether a rejection is recent enough that s must be kept for the transfer's next attempt.
func (s Spacing) AwaitsRetry(now time.Time) bool { return now.Sub(s.refused) < spacingMemory }

// After returns s updated for the response e. The delay grows if requests for the same file keep being rejected right
// after a successful one.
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

// indexFor returns the index of subject or of a free slot, or -1 if there is neither.
func (s Spacing) indexFor(subject uint64) int {
	return slices.IndexFunc(s.subjects[:], func(other uint64) bool { return other == subject || other == 0 })
}
