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

// A sync that is about to become idle is checked every takeoverPoll, for at most takeoverTimeout. If it only
// cleans up after its run, it gets cleanupTimeout for that.
const (
	cleanupTimeout  = 2 * time.Second
	takeoverPoll    = 100 * time.Millisecond
	takeoverTimeout = 20 * time.Second
)

// takeover makes sure that only one sync deletes in a place; see [syncs.DecideTakeover]. It returns
// the change with which spec takes over from another sync, or nil.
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
			// The list includes syncs of other owners, which cannot hand over their index.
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
			// Removing the partial files takes minutes while their server is away, but the index is already final.
			// Giving up would leave neither sync to deliver anything.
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
