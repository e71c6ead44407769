package syncs

import (
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/schedule"
)

// Context holds the inputs to [Apply] other than the event.
type Context struct {
	// Now is the current time, in the time zone used for schedules.
	Now time.Time
	// Gaps are the times during which this process did not run.
	Gaps clock.Gaps
	// Random is a random number in [0, 1).
	Random float64
	// OwnerOf returns the node that owns id, or "".
	OwnerOf func(id string) string
	// Nodes is the number of nodes that accept jobs. It is at least 1.
	Nodes int
	// Seal encrypts the sync's settings for storage in [Sealed].
	Seal func(*plan.Spec) ([]byte, *errcode.Error)
}

// Apply handles one event and returns the new state and the effects to execute, in order. The caller must not use s afterwards.
// If it returns an error, the state is unchanged and there are no effects.
func Apply(s Sync, ev Event, c Context) (Sync, []Effect, *errcode.Error) {
	m := &machine{Sync: s, Context: c}
	m.skipSleep()
	m.adjustScheduleToClock(s.Updated)
	if err := m.handle(ev); err != nil {
		return s, nil, err
	}
	// Start operations here rather than in the event handlers, so that state loaded after a failover needs no special
	// handling.
	if m.Exists() {
		m.advance()
		m.checkStall()
	}
	_, recovered := ev.(Recovered)
	if m.persisted || recovered || !m.Updated.Equal(s.Updated) {
		m.do(ReportHealth{m.health(c.Now.Location())})
	}
	m.setAlarm()
	return m.Sync, m.effects, nil
}

type machine struct {
	Sync
	Context
	effects   []Effect
	persisted bool
}

func (m *machine) do(e Effect) { m.effects = append(m.effects, e) }

func (m *machine) persist() {
	m.Updated = m.Now.UTC()
	m.persisted = true
	m.do(Persist{})
}

func (m *machine) handle(ev Event) *errcode.Error {
	switch ev := ev.(type) {
	case Recovered:
		m.onRecovered(ev)
	case Tick:
		m.alarm = time.Time{}
	case ClockJumped:
		m.onClockJumped(ev)
	case Forgotten:
		m.Sync = Sync{Name: m.Name, OnDemand: m.OnDemand, plans: m.plans, alarm: m.alarm}
	case PagePlanned:
		m.onPagePlanned(ev)
	case PlanDelayed:
		m.onPlanDelayed(ev)
	case FoldersDelayed:
		m.onFoldersDelayed(ev)
	case PlanEnded:
		m.onPlanEnded(ev)
	case BatchesDeleted:
		deleted := func(id string) bool { return slices.Contains(ev.IDs, id) }
		m.Work.EndedBatches = slices.DeleteFunc(m.Work.EndedBatches, deleted)
	case BatchCalled:
		return m.onBatchCalled(ev)
	case SilenceReported:
		m.onSilenceReported(ev)
	case Result:
		m.onResult(ev)
	default:
		return m.onRequest(ev)
	}
	return nil
}

func (m *machine) onRecovered(ev Recovered) {
	m.Interrupted = m.Interrupted || (ev.OtherProcess && (m.OnDemand || ev.ByCommand))
	m.checkInterruption()
	// An interrupted sync's batches stopped along with its process, so treat them as already paused.
	m.batchesPaused = m.Interrupted
	m.counted = m.tally()
	if m.keepsWaiting() {
		m.nextAttempt = m.Outage.SlowedUntil
	}
	if m.OnDemand && ev.OtherProcess {
		m.CancelPreview(m.Updated)
	}
}

// checkInterruption clears the Interrupted flag if there is nothing to resume, since the flag blocks scheduled runs.
// When running without a server, the flag stays set until the user resumes the sync.
func (m *machine) checkInterruption() {
	active := m.Active()
	unfinished := active != nil && m.Work.Ending == "" && (active.Requested || m.Work.Approved)
	requested := m.Queued && m.QueuedScope.Requested
	resumable := unfinished || requested
	if !m.OnDemand && !resumable {
		m.Interrupted = false
	}
}

func (m *machine) advance() {
	m.checkInterruption()
	m.checkSchedule()
	if m.reached(m.nextAttempt) {
		m.nextAttempt = time.Time{}
	}
	for {
		m.checkExpiry()
		if m.startQueued() {
			m.persist()
		}
		m.noteArrivals()
		m.checkSilence()
		if !m.advanceActivity() {
			break
		}
	}
}

func (m *machine) checkSchedule() {
	if !m.reached(m.scheduled()) {
		return
	}
	if m.Queued && !m.QueuedScope.Partial {
		m.Dropped++
	} else {
		m.queue(m.Spec.DryRun, Scope{})
	}
	m.NextRun = schedule.Next(m.Spec.Every, m.Spec.Cron, m.Now, m.Now)
	if m.keepsWaiting() { // only the files that failed have to wait
		m.nextAttempt = time.Time{}
	}
	m.startQueued()
	m.persist()
}

func (m *machine) checkExpiry() {
	if m.reached(m.Expires()) && !m.Work.Removing {
		m.Work.Removing = true
		m.persist()
	}
}

// reached reports whether the deadline has passed. A zero deadline never passes.
func (m *machine) reached(at time.Time) bool { return !at.IsZero() && !at.After(m.Now) }

func (m *machine) setAlarm() {
	at := clock.Earliest(m.scheduled(), m.silenceDue(), m.nextAttempt)
	if m.activity != nil {
		at = clock.Earliest(at, m.activity.due)
	}
	if !at.Equal(m.alarm) {
		m.alarm = at
		m.do(Wake{at})
	}
}
