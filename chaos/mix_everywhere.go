package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
)

// everywhereFor is the duration of a fault that affects all nodes.
const everywhereFor = 10 * time.Minute

// breakAll injects the MixOptions.Everywhere fault into all nodes and repairs them after everywhereFor.
func (m *mix) breakAll(ctx context.Context) error {
	kind := m.opts.Everywhere
	at := slices.IndexFunc(brokenNemeses, func(n Nemesis) bool { return n.Kind == kind && n.Needs&^m.have() == 0 })
	if at < 0 {
		return fmt.Errorf("the fault %q cannot strike all nodes here", kind)
	}
	m.awaitShards(ctx)
	m.opts.Logf("%s strikes all nodes", kind)
	fault := &history.Fault{Kind: kind, Everywhere: true, Affected: m.load.open()}
	var repairs []undo
	for _, n := range m.c.Live() {
		repair, err := brokenNemeses[at].inject(ctx, m, n, int(m.opts.Seed))
		if repair != nil {
			repairs = append(repairs, repair)
		}
		if err != nil {
			return errors.Join(err, undoAll(repairs)(ctx))
		}
		fault.Nodes = append(fault.Nodes, n.Name)
	}
	began := m.rec.Now()
	err := nodes.Idle(ctx, everywhereFor)
	fault.Affected = union(fault.Affected, m.load.open())
	m.rec.Add(history.Event{At: began, End: m.rec.Now(), Fault: fault})
	return errors.Join(err, undoAll(repairs)(ctx))
}
