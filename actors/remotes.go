package actors

import (
	"context"

	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/transfer"
	"godwit/transfer/namespace"
)

// usersPage is the page size when searching for records that use a remote.
const usersPage = 500

const unreadableUser = " (possibly: its record is unreadable)"

// UsersOfRemote lists the jobs in ctx's namespace that use a remote: all syncs and warm sets, and a sample of the
// unfinished transfers. Each is given by kind and name, as in "sync nightly".
func (s *System) UsersOfRemote(ctx context.Context, remote string) (users []string, _ error) {
	syncs, unreadable, err := s.syncs.UsersOf(ctx, remote)
	if err != nil {
		return nil, err
	}
	for _, name := range syncs {
		users = append(users, "sync "+namespace.Plain(name))
	}
	for _, name := range unreadable {
		users = append(users, "sync "+namespace.Plain(name)+unreadableUser)
	}
	sets, _, err := s.WarmSets(ctx, "", usersPage) // a namespace never has this many
	if err != nil {
		return nil, err
	}
	for _, set := range sets {
		task := set.Spec.Group.Task
		submits := task != nil && task.Template != nil && task.Template.UsesRemote(remote)
		at := record.Address{Kind: record.KindWarm, ID: set.Spec.Name}
		switch {
		case set.Err != nil && at.Unreadable(set.Err):
			users = append(users, "warm set "+namespace.Plain(set.Spec.Name)+unreadableUser)
		case submits, set.Spec.Download.UsesRemote(remote):
			users = append(users, "warm set "+namespace.Plain(set.Spec.Name))
		}
	}
	q := Query{Namespace: caller.Namespace(ctx), Limit: usersPage}
	for _, phase := range []transfer.Phase{transfer.PhaseIdle, transfer.PhaseQueued, transfer.PhaseRunning, transfer.PhasePaused} {
		q.Statuses = append(q.Statuses, phase.Status())
	}
	for {
		page, err := s.List(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, t := range page.Transfers {
			if t.State.Spec.UsesRemote(remote) {
				users = append(users, "transfer "+namespace.Plain(t.State.Spec.ID))
			}
		}
		if len(users) > 0 || page.Next == nil {
			return users, nil
		}
		q.After = *page.Next
	}
}
