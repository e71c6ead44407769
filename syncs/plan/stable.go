package plan

import (
	"time"

	"godwit/transfer/content"
)

// maxGrace limits [Rules.grace].
const maxGrace = 15 * time.Second

// Observation records a source version and when a node first saw it, by that node's clock. It is immutable.
type Observation struct {
	Version content.Version
	Since   time.Time
}

// SourceChanged reports whether a source file changed between two observations. ETags are compared only if
// listings and responses are known to use the same ones.
func (r *Rules) SourceChanged(before, now content.Version) bool {
	if !r.SourceScheme.HasBuckets() && before.Kind == content.Regular && !before.Same(&now) {
		before.ETag = ""
	}
	return before.Compare(&now) == content.Unequal
}

// grace returns how early a file may be planned before it is stable; its batch waits out the remainder.
// Otherwise a sync whose interval equals StableFor would often just miss a file and defer it for a whole
// interval.
func (r *Rules) grace() time.Duration { return min(r.StableFor/4, maxGrace) }

// StableIn returns how long a batch must wait before its final check of e's source.
func (r *Rules) StableIn(e *Entry) time.Duration {
	if r.StableFor == 0 || e.Observation == nil {
		return 0
	}
	return min(r.StableFor-r.Now().Sub(e.Observation.Since), r.grace())
}

// observe updates e's observation and reports whether its source is stable or about to be.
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

// Postpone defers e because its source has just changed.
func (r *Rules) Postpone(e *Entry, now content.Version) {
	e.Source = &now
	e.Observation = nil
	r.observe(e)
	e.Action = NoAction
	e.Outcome = Unstable
}
