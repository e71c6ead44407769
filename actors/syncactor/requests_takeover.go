package syncactor

import (
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// A sync that is about to become idle is checked every takeoverPoll, for at most takeoverTimeout.
const (
	takeoverPoll    = 100 * time.Millisecond
	takeoverTimeout = 20 * time.Second
)

// takeover makes sure that only one sync deletes in a place; see [syncs.DecideTakeover]. It returns
// the change with which spec takes over from another sync, or nil.
func (s *Requests) takeover(ctx context.Context, spec *syncs.Spec, replace bool) (*syncs.SourceChange, error) {
	if !spec.MayHaveRivals(replace) {
		return nil, nil
	}
	if err := s.checkOtherNamespaces(ctx, spec, nil); err != nil {
		return nil, err
	}
	canceled := false
	deadline := time.Now().Add(takeoverTimeout)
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
			return takeover.Change, nil
		case takeover.Busy == "":
			return nil, nil
		case takeover.Cancel && !canceled:
			if _, err := s.Cancel(ctx, takeover.Busy); err != nil {
				return nil, err
			}
			canceled = true
		}
		if time.Now().After(deadline) {
			return nil, takeover.StillBusy()
		}
		if err := retry.Sleep(ctx, takeoverPoll); err != nil {
			return nil, backend.AsError(err)
		}
	}
}
