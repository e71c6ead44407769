package ownership

import (
	"context"
	"sync"

	"godwit/cluster/placement"
	"godwit/panics"
)

// view returns the current input for Plan. It reads the leases of owners that are not alive
// according to gossip. If there are any (doubts), the view must be renewed soon, even without
// changes.
func (k *Keeper) view(ctx context.Context, t *placement.Topology) (v *View, doubts bool) {
	self := t.Member(k.cfg.Self.Node)
	retains := self != nil && t.Retains(self)
	leaving := self == nil || self.Draining || self.Cordoned && !retains || self.State == placement.Draining
	v = &View{
		Proposed: placement.Table(t.Members, k.cfg.Shards),
		// A cordoned node acquires free shards, but requests none from others.
		Reachable: func(o Owner) bool { return !retains && serves(t, o) },
		Yields:    func(int) bool { return leaving },
	}
	ended := map[Owner]bool{Nobody: false, k.cfg.Self: false}
	var doubted []Owner
	for _, row := range k.table {
		for _, o := range []Owner{row.Owner, row.Next} {
			if _, known := ended[o]; known {
				continue
			}
			m := t.Member(o.Node)
			ended[o] = m != nil && m.Gone && m.Incarnation == o.Incarnation
			if !ended[o] && (!serves(t, o) || m.State == placement.Suspect) {
				doubted = append(doubted, o)
			}
		}
	}
	k.readLeases(ctx, t, doubted)
	for _, o := range doubted {
		ended[o] = k.cfg.Nodes.Ended(o, k.read)
	}
	v.Ended = func(o Owner) bool { return ended[o] }
	return v, len(doubted) > 0
}

// serves reports whether an incarnation is reachable according to gossip.
func serves(t *placement.Topology, o Owner) bool {
	m := t.Member(o.Node)
	return m != nil && m.Incarnation == o.Incarnation && m.Serves()
}

// readLeases reads the leases of owners, and checks the ports of those that gossip does not know.
func (k *Keeper) readLeases(ctx context.Context, t *placement.Topology, doubted []Owner) {
	var all sync.WaitGroup
	for _, o := range doubted {
		all.Go(panics.Guard(ctx, func() {
			_ = k.cfg.Nodes.Refresh(ctx, o.Node, t.Member(o.Node) == nil) // after an error the owner counts as alive
		}))
	}
	all.Wait()
}

// hint notifies the members that a change of the table concerns: the owners of shards that this
// node requests, and the new owners of shards that it has released.
func (k *Keeper) hint(ctx context.Context, t *placement.Topology, before Table, v *View) {
	concerned := map[string]bool{}
	for n, row := range k.table {
		switch {
		case row == before[n]:
		case row.Next == k.cfg.Self, before[n].Owner == k.cfg.Self && row.Owner != Nobody:
			concerned[row.Owner.Node] = true
		case before[n].Owner == k.cfg.Self:
			concerned[v.Proposed[n]] = true
		}
	}
	for _, member := range t.Others(k.cfg.Self.Node) {
		if concerned[member.Name] {
			panics.Go(ctx, func() {
				ctx, cancel := context.WithTimeout(ctx, requestTimeout)
				defer cancel()
				_ = k.cfg.Hint(ctx, member) // it reads the table soon in any case
			})
		}
	}
}
