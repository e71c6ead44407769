package plan

import (
	"time"

	"godwit/transfer/content"
)

const maxGrace = 15 * time.Second

// Observation records when a version of a source file was first seen, to tell how long it has been unchanged. It is immutable.
type Observation struct {
	Version content.Version
	Since   time.Time
}

// SourceChanged reports whether a source file changed between two observations.
func (r *Rules) SourceChanged(before, now content.Version) bool {
	// A file server may report different ETags for the same file in a listing and in a download.
	tagMayVary := !r.SourceScheme.HasBuckets() && before.Kind == content.Regular
	if tagMayVary && !before.Same(&now) {
		before.ETag = ""
	}
	return before.Compare(&now) == content.Unequal
}

// grace returns how long the sync waits for a file that has been unchanged for almost long enough. Without it, a sync
// whose interval equals that period would often just miss a file and postpone it for a whole interval.
func (r *Rules) grace() time.Duration { return min(r.Stability.Period/4, maxGrace) }

// StableIn returns how much longer the source file must stay unchanged before it can be copied.
func (r *Rules) StableIn(e *Entry) time.Duration {
	if r.Stability.Period == 0 || e.Observation == nil {
		return 0
	}
	return min(r.Stability.Period-r.Now().Sub(e.Observation.Since), r.grace())
}

// checkStable records the current version of the source file and reports whether it has been unchanged for long enough,
// or nearly so. Where the file's age counts too, it leaves the decision to the copy, which knows the server's clock.
func (r *Rules) checkStable(e *Entry) bool {
	if r.Stability.Period == 0 || e.hasSyncedSource() || r.Filter.Done.Matches(e.Path) {
		e.Observation = nil
		return true
	}
	now := r.Now()
	if s := e.Observation; s == nil || s.Version.Compare(e.Source) == content.Unequal || s.Since.After(now.Add(ClockMargin)) {
		e.Observation = &Observation{Version: *e.Source, Since: now.UTC()}
	}
	return r.Stability.ByAge || r.IsNearlyStable(e)
}

// IsNearlyStable reports whether the source file was seen unchanged for so long that a copy can wait for the rest.
func (r *Rules) IsNearlyStable(e *Entry) bool {
	return e.Observation != nil && r.Now().Sub(e.Observation.Since) >= r.Stability.Period-r.grace()
}

// Postpone defers copying e because its source has just changed.
func (r *Rules) Postpone(e *Entry, now content.Version) {
	e.Source = &now
	e.Observation = nil
	r.checkStable(e)
	e.Action = NoAction
	e.Outcome = Unstable
}
