package groups_test

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/transfer"
	"godwit/transfer/completion"
)

func TestCompletionPolicies(t *testing.T) {
	for name, tc := range map[string]struct {
		change    func(*completion.Spec)
		good, bad int
		want      completion.Phase
		fires     int
	}{
		"all succeeded":     {func(s *completion.Spec) { s.Policy = completion.AllSucceeded }, 3, 0, completion.PhaseDone, 1},
		"not all succeeded": {func(s *completion.Spec) { s.Policy = completion.AllSucceeded }, 3, 1, completion.PhaseFailed, 0},
		"quorum": {func(s *completion.Spec) {
			s.Policy = completion.Quorum
			s.Quorum = 2
		}, 2, 2, completion.PhaseDone, 1},
		"no quorum": {func(s *completion.Spec) {
			s.Policy = completion.Quorum
			s.Quorum = 3
		}, 2, 2, completion.PhaseFailed, 0},
		"empty":      {func(*completion.Spec) {}, 0, 0, completion.PhaseDone, 1},
		"all failed": {func(*completion.Spec) {}, 0, 2, completion.PhaseDone, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				f.start()
				f.completion("g", tc.change)
				for i := range tc.good {
					f.join("g", fmt.Sprint("good", i), transfer.PhaseCompleted)
				}
				for i := range tc.bad {
					f.join("g", fmt.Sprint("bad", i), transfer.PhaseFailed)
				}
				f.enable("g")
				f.wantCompletion("g", tc.want)
				entitytest.Settle(time.Minute)
				if len(f.ids()) != tc.fires {
					f.Errorf("fired %d times", len(f.ids()))
				}
			})
		})
	}
}

// The members end while the group has no owner, so their reports are lost.
func TestCompletionReadsTheEndsThatItHasMissed(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		f.completion("g")
		f.join("g", "a", transfer.PhaseQueued)
		f.join("g", "b", transfer.PhaseQueued)
		f.enable("g")
		entitytest.Settle(time.Hour)
		f.wantCompletion("g", completion.PhaseEnabled)
		f.host.Kill()
		f.record("g", "a", transfer.PhaseCompleted)
		f.record("g", "b", transfer.PhaseFailed)
		f.start()
		f.wantCompletion("g", completion.PhaseDone)
		if got := f.last(); got.Total != 2 || len(got.Members) != 2 || len(f.ids()) != 1 {
			f.Errorf("%d deliveries, the last with %+v", len(f.ids()), got)
		}
	})
}
