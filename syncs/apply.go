package syncs

import (
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/schedule"
)

// Context has the inputs of [Apply] besides the event.
type Context struct {
	// Now is in the time zone of schedules.
	Now time.Time
	// Random is a random number in [0, 1).
	Random float64
	// OwnerOf returns the node that has an id, "" for none.
	OwnerOf func(id string) string
	// Nodes is the number of nodes that accept work, which is at least 1.
	Nodes int
	// Seal encrypts settings for [Sealed].
	Seal func(*plan.Spec) ([]byte, *errcode.Error)
}

// Apply decides what a sync does next. Given the sync and an event, it returns the new sync and the
// effects to execute, in order. The given sync must not be used afterwards.
//
// An event only changes the state; Apply then starts or stops the one activity that the state calls for.
// A new owner therefore resumes with the same code that starts a run.
//
// A refused request changes nothing and has no effects. The code server.stopping means that the
// request can succeed in a moment.
func Apply(s Sync, ev Event, c Context) (Sync, []Effect, *errcode.Error) {
	m := &machine{Sync: s, Context: c}
	if err := m.handle(ev); err != nil {
		return s, nil, err
	}
	if m.Exists() {
		m.advance()
		m.checkStall()
	}
	_, recovered := ev.(Recovered)
	if m.persisted || recovered {
		m.do(ReportHealth{m.health(c.Now.Location())})
	}
	m.setAlarm()
	return m.Sync, m.effects, nil
}

// machine is the state of one call of Apply.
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
	if m.Order.Time.IsZero() && !m.Outage.Since.IsZero() { // an earlier version has left the sync waiting
		m.noteStop()
	}
	// The batches of an interrupted process wait for a user too, so they need no request to pause.
	m.batchesPaused = m.Interrupted
	m.counted = m.tally()
	if m.OnDemand && ev.OtherProcess {
		m.CancelPreview(m.Updated)
	}
	m.adjustScheduleToClock()
}

// adjustScheduleToClock plans the next run again if the record was written by a clock that is ahead of this
// one. If that clock is an hour ahead, a sync that runs every minute would otherwise stand still for an hour.
// TestSlowerClockDoesNotDelayTheSchedule shows this. In return, a time of a cron expression may come twice.
func (m *machine) adjustScheduleToClock() {
	if !m.Updated.After(m.Now.Add(plan.ClockMargin)) {
		return
	}
	next := schedule.Next(m.Spec.Every, m.Spec.Cron, m.Now, m.Now)
	if next.Before(m.NextRun) {
		m.NextRun = next
		m.persist()
	}
}

// checkInterruption clears Interrupted if no command has work left to resume, so that a service continues with
// its scheduled runs. On a node that runs for one command, the flag stays until a user resumes the sync.
func (m *machine) checkInterruption() {
	active := m.Active()
	unfinished := active != nil && m.Work.Ending == "" && (active.Requested || m.Work.Approved)
	m.Interrupted = m.Interrupted && (m.OnDemand || unfinished || (m.Queued && m.QueuedScope.Requested))
}

// advance does everything that the state and the time call for.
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

// checkSchedule queues a run that is due.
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
	m.startQueued()
	m.persist()
}

// checkExpiry begins to remove a draft that has expired.
func (m *machine) checkExpiry() {
	if m.reached(m.Expires()) && !m.Work.Removing {
		m.Work.Removing = true
		m.persist()
	}
}

// reached reports whether a time is now or in the past. The zero time means never.
func (m *machine) reached(at time.Time) bool { return !at.IsZero() && !at.After(m.Now) }

// earliest returns the earlier of two times. The zero time means never.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// setAlarm requests a Tick for the next scheduled run, a silence, an attempt or the activity, whichever is first.
func (m *machine) setAlarm() {
	at := earliest(m.scheduled(), m.silenceDue())
	at = earliest(at, m.nextAttempt)
	if m.activity != nil {
		at = earliest(at, m.activity.due)
	}
	if !at.Equal(m.alarm) {
		m.alarm = at
		m.do(Wake{at})
	}
}
