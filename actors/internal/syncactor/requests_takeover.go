package syncactor

import (
	"context"
	"slices"
	"time"

	"godwit/internal/caller"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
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
	if err := s.checkOtherNamespaces(ctx, spec); err != nil {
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
		case takeover.Busy == "":
			return takeover.Change, nil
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

// checkOtherNamespaces refuses a sync that would delete in the same place as one of another namespace.
// Its errors reveal nothing else about that namespace.
func (s *Requests) checkOtherNamespaces(ctx context.Context, spec *syncs.Spec) error {
	if s.Namespaces == nil || !spec.Deletes() || spec.Template.Destination.Scheme().IsLocal() { // no folder has two owners
		return nil
	}
	for _, other := range s.Namespaces.All() {
		if other.Name == namespace.Of(spec.Name) {
			continue
		}
		switch found, err := s.hasRival(caller.WithNamespace(ctx, other.Name), spec); {
		case err != nil:
			return errcode.Errorf(backend.AsError(err).Code, "it is not known whether a sync of another namespace deletes at this destination; try again")
		case found:
			return errcode.Errorf(errcode.State, "a sync of another namespace deletes at this destination too; "+
				"omit --delete, choose another folder, or ask an operator whose sync it is")
		}
	}
	return nil
}

// hasRival reports whether a sync in the namespace of ctx deletes where spec does. Different users of a
// file server may have different folders at one URL, so they are no rivals.
func (s *Requests) hasRival(ctx context.Context, spec *syncs.Spec) (bool, error) {
	all, err := s.all(ctx)
	all = slices.DeleteFunc(all, func(other *syncs.State) bool { return !other.Spec.Deletes() })
	if err != nil || len(all) == 0 {
		return false, err
	}
	own, err := readRemotes(ctx, s.Stores, spec)
	if err != nil {
		return false, err
	}
	user := own.Users(&spec.Template).Destination
	for _, other := range all {
		remotes, err := readRemotes(ctx, s.Stores, &other.Spec)
		if err != nil && backend.AsError(err).Code.Retryable() {
			return false, err
		}
		present, refusal := other.Spec.Follow(remotes)
		if refusal != nil {
			present = &other.Spec
		}
		if spec.SharesDestination(present) && remotes.Users(&present.Template).Destination == user {
			return true, nil
		}
	}
	return false, nil
}
