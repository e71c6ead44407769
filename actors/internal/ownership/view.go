package ownership

import (
	"context"
	"sync"

	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
)

// view returns the current input for Plan. It examines the leases of owners that are not alive
// according to gossip. If there are such owners, doubts is true, and the view must be refreshed
// soon even if nothing changes.
func (k *Keeper) view(ctx context.Context, t *placement.Topology) (v *view, doubts bool) {
	self := t.Member(k.cfg.Self.Node)
	retains := self != nil && t.Retains(self)
	leaving := self == nil || self.Draining || (self.Cordoned && !retains) || self.State == placement.Draining
	v = &view{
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
			ended[o] = false
			if !isAlive(t, o) {
				doubted = append(doubted, o)
			}
		}
	}
	for i, hasEnded := range k.resolve(ctx, t, doubted) {
		ended[doubted[i]] = hasEnded
	}
	v.Ended = func(o Owner) bool { return ended[o] }
	v.Heirs = heirs(k.table, func(o Owner) bool { return isAlive(t, o) })
	return v, len(doubted) > 0
}

// serves reports whether an incarnation is reachable according to gossip.
func serves(t *placement.Topology, o Owner) bool {
	m := t.Member(o.Node)
	return m != nil && m.Incarnation == o.Incarnation && m.Serves()
}

// isAlive reports whether gossip has no doubt about an incarnation.
func isAlive(t *placement.Topology, o Owner) bool {
	return serves(t, o) && t.Member(o.Node).State != placement.Suspect
}

// resolve reports for each suspected owner whether it has ended.
func (k *Keeper) resolve(ctx context.Context, t *placement.Topology, doubted []Owner) []bool {
	ended := make([]bool, len(doubted))
	var all sync.WaitGroup
	for i, o := range doubted {
		m := t.Member(o.Node)
		e := evidence{Known: k.read, Refused: m != nil && m.Gone && m.Incarnation == o.Incarnation}
		all.Go(panics.Guard(ctx, func() { ended[i] = k.cfg.Nodes.Resolve(ctx, o, e) }))
	}
	all.Wait()
	return ended
}

// hint notifies the members that a change of the table affects: the owners of shards that this node
// requests, and the new owners of shards that it has released or assigned.
func (k *Keeper) hint(ctx context.Context, t *placement.Topology, before Table, v *view) {
	concerned := map[string]bool{}
	for n, row := range k.table {
		switch {
		case row == before[n]:
		case row.Next == k.cfg.Self, row.Owner != before[n].Owner && row.Owner != Nobody:
			concerned[row.Owner.Node] = true
		case before[n].Owner == k.cfg.Self:
			concerned[v.Proposed[n]] = true
		}
	}
	for _, member := range t.Others(k.cfg.Self.Node) {
		if concerned[member.Name] {
			panics.Go(ctx, func() { k.sendHint(ctx, member) })
		}
	}
}

// hintAttempts is how many times a hint is sent. An idle member that gets no hint reads the table
// only after idleReadInterval.
const hintAttempts = 4

func (k *Keeper) sendHint(ctx context.Context, member placement.Member) {
	for range hintAttempts {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		err := k.cfg.Hint(attempt, member)
		cancel()
		if err == nil || retry.Sleep(ctx, leaseCheckInterval) != nil {
			return
		}
	}
}
