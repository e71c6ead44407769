package plan

import (
	"time"

	"godwit/transfer/content"
)

// maxGrace limits [Rules.grace].
const maxGrace = 15 * time.Second

// Observation records a version of a source, and the time at which a node first saw it, by that node's clock.
// It is replaced and never modified.
type Observation struct {
	Version content.Version
	Since   time.Time
}

// SourceChanged reports whether two observations of a source show a change. Entity tags count only where
// listings and responses are known to have the same.
func (r *Rules) SourceChanged(before, now content.Version) bool {
	if !r.SourceScheme.HasBuckets() && before.Kind == content.Regular && !before.Same(&now) {
		before.ETag = ""
	}
	return before.Compare(&now) == content.Unequal
}

// grace is how long before it is stable a file may be planned; its batch waits for the rest. Without it, a
// sync whose interval equals StableFor would often find a file a moment too early, and leave it for another
// interval.
func (r *Rules) grace() time.Duration { return min(r.StableFor/4, maxGrace) }

// StableIn returns how long a batch must wait before it looks at the source of an entry for the last time.
func (r *Rules) StableIn(e *Entry) time.Duration {
	if r.StableFor == 0 || e.Observation == nil {
		return 0
	}
	return min(r.StableFor-r.Now().Sub(e.Observation.Since), r.grace())
}

// observe updates the observation of an entry, and reports whether its source is stable, or is about to be.
func (r *Rules) observe(e *Entry) bool {
	if r.StableFor == 0 || e.hasSyncedSource() || r.Filter.Done.Matches(e.Path) {
		e.Observation = nil
		return true
	}
	now := r.Now()
	if s := e.Observation; s == nil || s.Version.Compare(e.Source) == content.Unequal || s.Since.After(now.Add(ClockMargin)) {
		e.Observation = &Observation{Version: *e.Source, Since: now.UTC()}
	}
	return now.Sub(e.Observation.Since) >= r.StableFor-r.grace()
}

// Postpone ends the pending action for a source that has just been seen with a new version.
func (r *Rules) Postpone(e *Entry, now content.Version) {
	e.Source = &now
	e.Observation = nil
	r.observe(e)
	e.Action = NoAction
	e.Outcome = Unstable
}
