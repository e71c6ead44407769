package syncactor

import (
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// When one sync takes over from another, it polls the old sync every takeoverPoll until that sync is idle, for at most
// takeoverTimeout. If the old sync is only cleaning up after a run, the wait is limited to cleanupTimeout.
const (
	cleanupTimeout  = 2 * time.Second
	takeoverPoll    = 100 * time.Millisecond
	takeoverTimeout = 20 * time.Second
)

// takeover ensures that only one sync deletes files in a given location; see [syncs.DecideTakeover]. If spec replaces
// another sync, it returns the resulting change of source. Otherwise it returns nil.
func (s *Requests) takeover(ctx context.Context, spec *plan.Spec, replace bool) (*plan.SourceChange, error) {
	if !syncs.MayHaveRivals(spec, replace) {
		return nil, nil
	}
	if err := s.checkOtherNamespaces(ctx, spec, nil); err != nil {
		return nil, err
	}
	canceled := false
	began := time.Now()
	for {
		all, err := s.all(ctx)
		if err != nil {
			return nil, err
		}
		takeover, refusal := syncs.DecideTakeover(spec, replace, all, s.OnDemand)
		switch {
		case refusal != nil:
			return nil, refusal
		case takeover.Change != nil:
			// Refuse to replace the old sync if another process owns it, because it then cannot hand over its file
			// index.
			if _, err := s.Get(ctx, takeover.Change.Predecessor); errcode.Has(err, errcode.NotOwner) {
				return nil, err
			}
			takeover.Change.PredecessorCanceled = canceled
			return takeover.Change, nil
		case takeover.Busy == "":
			return nil, nil
		case takeover.Cancel && !canceled:
			if _, err := s.Cancel(ctx, takeover.Busy); err != nil {
				return nil, err
			}
			canceled = true
		case takeover.Cancel && time.Since(began) > cleanupTimeout:
			// The old sync may spend minutes removing partial files if their server is unreachable. Its index is
			// already final, so proceed; giving up here would leave both syncs stopped.
			if other, err := s.getWhole(ctx, takeover.Busy); err == nil && other.Work.Announce && !other.Queued {
				change := other.Handover(spec)
				change.PredecessorCanceled = true
				return change, nil
			}
		}
		if time.Since(began) > takeoverTimeout {
			return nil, takeover.StillBusy()
		}
		if err := retry.Sleep(ctx, takeoverPoll); err != nil {
			return nil, backend.AsError(err)
		}
	}
}
