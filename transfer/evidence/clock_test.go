package evidence_test

import (
	"testing"
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

func TestSubmissionBeforeTheClockWasSet(t *testing.T) {
	epoch := time.Unix(100, 0)
	set := time.Unix(1_800_000_000, 0)
	now := set.Add(time.Hour)
	sawStep := clock.Gaps{{To: epoch}}.After(epoch.Add(time.Minute), set)
	startedLater := clock.Gaps{{To: set}}
	for name, c := range map[string]struct {
		submitted, written time.Time
		gaps               clock.Gaps
		moved, replaced    bool
	}{
		"old file":                  {epoch, set.Add(-time.Hour), sawStep, true, false},
		"old file, no step seen":    {epoch, set.Add(-time.Hour), startedLater, true, false},
		"new file":                  {epoch, set.Add(time.Minute), sawStep, false, false},
		"new file, no step seen":    {epoch, set.Add(time.Minute), startedLater, false, false},
		"file from before the step": {epoch, set.Add(-30 * time.Second), sawStep, false, false},
		"right clock, old file":     {set.Add(-time.Hour), set.Add(-2 * time.Hour), startedLater, true, true},
		"right clock, new file":     {set.Add(-time.Hour), set.Add(-time.Minute), startedLater, false, false},
	} {
		order := evidence.Submission{Time: c.submitted, Delayed: true}
		file := &content.Version{ModTime: c.written, Changed: c.written, Precision: time.Nanosecond}
		moved := !order.ForSource(now, c.gaps).Yields(file, now)
		replaced := !order.ForDestination(time.Hour, now).Yields(file, now)
		if moved != c.moved || replaced != c.replaced {
			t.Errorf("%s: moved: %t, replaced: %t", name, moved, replaced)
		}
	}
}
