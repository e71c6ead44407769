package syncactor

import (
	"context"
	"time"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/remote"
)

// readRemotes returns the current settings of a sync's remotes.
func readRemotes(ctx context.Context, stores ends.Stores, spec *plan.Spec) (remotes plan.Remotes, err error) {
	t := spec.Template
	t.ID = record.SyncWorkID(spec.Name) // selects the namespace; a new sync has no ID yet
	read := func(name string) (*remote.Remote, error) {
		if name == "" {
			return nil, nil
		}
		all := stores.BackendsOf(&t).Remotes
		if all == nil {
			return nil, remote.NotFound(name)
		}
		return all.Current(ctx, name)
	}
	if remotes.Source, err = read(t.Source.Account.Remote); err != nil {
		return remotes, err
	}
	remotes.Destination, err = read(t.Destination.Account.Remote)
	return remotes, err
}

// awaitRemotes is like readRemotes, but retries while the state store is unavailable. If a remote was changed recently,
// it also waits until no node can still be using the old login.
func (w *worker) awaitRemotes(ctx context.Context, spec *plan.Spec) (plan.Remotes, *errcode.Error) {
	policy := retry.Soon(retry.Forever, backend.IsTransient, w.cfg.Random)
	remotes, err := retry.Get(ctx, policy, func() (plan.Remotes, error) { return readRemotes(ctx, w.cfg.Stores, spec) })
	if err != nil {
		return remotes, backend.AsError(err)
	}
	if w.cfg.Nodes() == 1 {
		return remotes, nil
	}
	for _, r := range []*remote.Remote{remotes.Source, remotes.Destination} {
		if r == nil || r.User == "" || r.Updated.Equal(r.Created) {
			continue
		}
		if err := retry.Sleep(ctx, remote.MaxAge-max(0, time.Since(r.Updated))); err != nil {
			return remotes, backend.AsError(err)
		}
	}
	return remotes, nil
}

// UsersOf returns the names of the syncs in ctx's namespace that use a remote. It also returns the syncs that might use
// it, but whose records are unreadable.
func (s *Requests) UsersOf(ctx context.Context, remote string) (names, unreadable []string, _ error) {
	all, err := s.all(ctx)
	for _, state := range all {
		switch last := state.Last(); {
		case last != nil && last.Err != nil && syncAt(state.Spec.Name).Unreadable(last.Err):
			unreadable = append(unreadable, state.Spec.Name)
		case !state.Draft && state.Spec.Template.UsesRemote(remote):
			names = append(names, state.Spec.Name)
		}
	}
	return names, unreadable, err
}
