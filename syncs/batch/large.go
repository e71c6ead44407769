package batch

import (
	"maps"
	"slices"

	"godwit/syncs/plan"
	"godwit/transfer/syncid"
)

// largeFile is a pending entry that is copied by a regular transfer.
type largeFile struct {
	transfer string
	// begun is true if this batch may have started the transfer. If so, a transfer that completed after the batch was
	// created is assumed to be the one it started.
	begun bool
	// running is true while a CopyLarge is in progress. stopping is true once it was told to stop.
	running, stopping bool
	// done is the number of bytes copied, and reason is the transfer's wait reason.
	done   int64
	reason string
	// failing is [LargeProgress.Failing].
	failing bool
}

// onLargeFound adds an entry's transfer to the record. The record is written before any CopyLarge starts.
func (m *machine) onLargeFound(ev LargeFound) {
	m.replace(ev.Index, ev.Entry)
	id := syncid.Variant(m.Spec.Name, ev.Entry.Path, ev.Entry.Variant)
	// A file has one transfer in a batch, whichever variant of the ID the record holds.
	if i := slices.IndexFunc(m.Transfers, func(recorded string) bool { return syncid.SameFile(recorded, id) }); i >= 0 {
		m.large[ev.Index] = &largeFile{transfer: m.Transfers[i], begun: true}
		return
	}
	m.large[ev.Index] = &largeFile{transfer: id}
	m.Transfers = append(m.Transfers, id)
	m.persist()
}

// advanceLarge starts transfers. If the run has a rate or connection limit, they run one at a time after the small
// files, so that each can use the full limit.
func (m *machine) advanceLarge() {
	limited := m.Spec.HasRunLimit()
	awaitsSmall := limited && m.remainingSmall() > 0
	if m.Now.Before(m.problem.notBefore) || awaitsSmall {
		return
	}
	for _, i := range slices.Sorted(maps.Keys(m.large)) {
		if f := m.large[i]; !f.running {
			m.do(CopyLarge{Index: i, Entry: m.entries[i].Clone(), Transfer: f.transfer, Begun: f.begun})
			f.running = true
			f.begun = true
		}
		if limited {
			return
		}
	}
}

// stopLarge stops watching the transfers and reports whether all watchers have stopped.
func (m *machine) stopLarge() bool {
	stopped := true
	for _, i := range slices.Sorted(maps.Keys(m.large)) {
		f := m.large[i]
		if f.running && !f.stopping {
			f.stopping = true
			m.do(StopLarge{i})
		}
		stopped = stopped && !f.running
	}
	return stopped
}

func (m *machine) onLargeProgress(ev LargeProgress) {
	if f := m.large[ev.Index]; f != nil {
		f.done = ev.Done
		f.reason = ev.Reason
		f.failing = ev.Failing
	}
	if ev.Delayed {
		m.Spec = m.Spec.AfterWait()
	}
}

func (m *machine) onLargeEnded(ev LargeEnded) {
	f := m.large[ev.Index]
	f.running = false
	f.stopping = false
	m.transferred += ev.Transferred
	switch {
	case ev.Entry.Action == plan.NoAction:
		delete(m.large, ev.Index)
		m.finish(ev.Index, ev.Entry)
	case ev.Err == nil: // stopped
	case ev.Exhausted:
		m.problem.err = ev.Err
		m.problem.givenUp = true
	case m.problem.givenUp, m.Now.Before(m.problem.notBefore): // transfers that fail together count once
	case ev.Internal: // only source and destination errors count as retries
		m.problem.err = ev.Err
		m.problem.notBefore = m.Now.Add(internalWait)
	default:
		m.onProblem(ev.Err)
	}
}
