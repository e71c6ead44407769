package syncactor

import (
	"context"
	"slices"
	"time"

	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/syncs"
)

// A sync that is about to become idle is checked every takeoverPoll, for at most takeoverTimeout.
const (
	takeoverPoll    = 100 * time.Millisecond
	takeoverTimeout = 20 * time.Second
)

// takeover makes sure that only one sync deletes in a place. It returns nil if no other sync does, the
// change if spec can take over from the one that does, and otherwise an error. A dry run is never
// refused, and leaves the other sync as it is.
func (s *Requests) takeover(ctx context.Context, spec *syncs.Spec, replace bool) (*syncs.SourceChange, error) {
	if spec.Delete == "" || (spec.DryRun && !replace) {
		return nil, nil
	}
	canceled := false
	for deadline := time.Now().Add(takeoverTimeout); ; {
		own, rivals, err := s.rivals(ctx, spec)
		if err != nil || len(rivals) == 0 {
			return nil, err
		}
		other := rivals[0]
		fresh := own == nil || (len(own.Index) == 0 && own.Active() == nil)
		succeeds := replace && fresh && len(rivals) == 1 && spec.Succeeds(&other.Spec)
		busy := other.Active() != nil || other.Queued
		// Without a server, a run is paused because its command was interrupted. The command with the
		// new source is the one that comes next.
		abandoned := s.OnDemand && (other.Interrupted || other.Paused)
		switch {
		case slices.ContainsFunc(rivals, func(r *syncs.State) bool { return r.SourceChange.Settling() }):
		case spec.DryRun && succeeds:
			return other.Handover(), nil
		case spec.DryRun:
			return nil, nil
		case !succeeds:
			return nil, errRival(other, "deletes at this destination too; omit --delete, remove that sync with 'godwit sync rm %[1]s', "+
				"or give it the new source with 'godwit sync create %[1]s SRC DST --delete --replace'")
		case !busy && (abandoned || !other.Paused):
			return other.Handover(), nil
		case !abandoned:
			return nil, errRival(other, "deletes at this destination too, and is running or paused; wait for its end, or remove it with 'godwit sync rm %[1]s'")
		case !canceled:
			if _, err := s.Cancel(ctx, other.Spec.Name); err != nil {
				return nil, err
			}
			canceled = true
		}
		if time.Now().After(deadline) {
			return nil, errRival(other, "deletes at this destination too, and is still busy; try again")
		}
		if err := retry.Sleep(ctx, takeoverPoll); err != nil {
			return nil, record.AsError(err)
		}
	}
}

// errRival returns the refusal because of another sync. The format may refer to its name as %[1]s.
func errRival(other *syncs.State, format string) error {
	return errcode.Errorf(errcode.State, "sync %[1]s "+format, namespace.Plain(other.Spec.Name))
}

// rivals returns the sync with the name of spec, or nil, and the other syncs that delete at its
// destination. A sync from which the former is taking over does not count.
func (s *Requests) rivals(ctx context.Context, spec *syncs.Spec) (own *syncs.State, rivals []*syncs.State, _ error) {
	all, err := s.all(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, other := range all {
		switch o := &other.Spec; {
		case o.Name == spec.Name:
			own = other
		case o.Delete != "" && !o.DryRun && spec.SharesDestination(o):
			rivals = append(rivals, other)
		}
	}
	if own != nil && own.SourceChange != nil {
		rivals = slices.DeleteFunc(rivals, func(r *syncs.State) bool { return r.Spec.Name == own.SourceChange.Predecessor })
	}
	return own, rivals, nil
}
