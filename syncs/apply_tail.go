package syncs

import (
	"cmp"
	"slices"

	"godwit/syncs/plan"
)

// The tail of a run consists of its last pages, as many as fit in the dispatch window. In a cluster, these pages are
// assigned largest first, because a long batch started last would keep one node busy after the others are done.

// isTail reports whether the next page is one of the run's last pages, which are assigned largest first.
func (m *machine) isTail() bool {
	run := m.run()
	parallel := m.Nodes > 1 && !m.activity.spec.HasRunLimit()
	remaining := run.Table.Len() - m.activity.dispatcher.position
	return parallel && run.Step == plan.StepCopy && run.Planned && remaining <= int64(m.windowRoom())
}

// assignTail assigns batches to deferred pages, largest first, while there is capacity.
func (m *machine) assignTail() {
	d := m.activity.dispatcher
	var deferred []*dispatchedPage
	for _, p := range d.window {
		if p.deferred {
			deferred = append(deferred, p)
		}
	}
	slices.SortStableFunc(deferred, func(a, b *dispatchedPage) int { return cmp.Compare(b.work(), a.work()) })
	for i, p := range deferred {
		if m.hasEnoughBatches(int64(len(deferred) - i)) {
			return
		}
		m.nameBatch(p)
		d.batches = append(d.batches, p)
	}
}

// work returns the estimated cost of executing the page, in bytes.
func (p *dispatchedPage) work() int64 {
	pending := p.ref.Counts.Pending
	return pending.Bytes + plan.FileWork*pending.Files
}
