package syncs

import (
	"fmt"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// This file orders the work of a move and its events. The recipient of an event may clear the whole
// destination. A move therefore neither copies nor removes while one of its events is open, and removes
// only as many sources as one event can name. A run that ends while it waits sends no event of its own, unless files
// have arrived. A run that has not begun to copy also waits for the event of a silence.

const (
	// The wait between two looks at an open event grows from the first time to the second.
	minEventPoll = 50 * time.Millisecond
	maxEventPoll = 5 * time.Second
	// maxCommandWait is how long the node of a command waits for the next attempt of an event.
	maxCommandWait = time.Minute
	// eventRetry is how long a waiting run pauses between two requests to retry a failed event.
	eventRetry = time.Minute
	// maxOpenEvents bounds [State.OpenEvents]. In an inbox, only runs that end while they wait make the list grow.
	maxOpenEvents = 100
)

// EventSeries refers to the events of a run, from the one with the number Part to the last.
type EventSeries struct {
	// First is the id of the run's first event.
	First string `record:"first"`
	Part  int    `record:"part"`
	// NamesFiles means that files have arrived in the run. A later event would let the recipient clear
	// their copies, so these events stay open even after their last attempt has failed.
	NamesFiles bool `record:"names_files"`
}

// EarlyEvents describes the events that a run sends before its end, because one event cannot name all
// of its files.
type EarlyEvents struct {
	// Parts is the number of events that exist. They cover the paths up to After.
	Parts int    `record:"early_parts"`
	After string `record:"early_after"`
	// Through is the last path of the next event while that event is being created, and otherwise "".
	Through string `record:"early_through"`
}

// eventWait is the wait of a run for its open events.
type eventWait struct {
	since time.Time
	// tried is the event of which the run has last seen or requested an attempt, at the time triedAt.
	tried   string
	triedAt time.Time
	// tryAgain is [CheckEvents.TryAgain] for the next look.
	tryAgain string
}

// AssumeEventsOpen counts the events of all known runs as open. It is for a record that does not list them.
func (s *State) AssumeEventsOpen() {
	for _, run := range slices.Backward(s.Runs) {
		s.openEvents(EventSeries{First: run.TaskID, Part: 1, NamesFiles: run.Counts.Arrived > 0})
	}
}

// nextEvents returns the events that a run has yet to create.
func (s *State) nextEvents(run *Run) EventSeries {
	return EventSeries{First: s.taskID(run, "task"), Part: run.Early.Parts + 1, NamesFiles: run.Counts.Arrived > 0}
}

// followsOpenEvent reports whether the next event of a run could overtake an earlier one. It is then created
// only if it names files, because its recipient may clear the copies that the earlier event names.
func (s *State) followsOpenEvent(run *Run) bool {
	next := s.nextEvents(run)
	return s.Spec.AwaitsEvents() && slices.ContainsFunc(s.OpenEvents, func(open EventSeries) bool { return open != next })
}

// openEvents notes that events are open. A series without an id has none.
func (s *State) openEvents(series EventSeries) {
	if series.First == "" || !s.Spec.DeliversOnce() || s.Spec.Task == nil {
		return
	}
	kept := s.OpenEvents[max(len(s.OpenEvents)+1-maxOpenEvents, 0):]
	s.OpenEvents = append(slices.Clip(kept), series)
}

// mustCheckEvents reports whether the activity has to look at open events before it changes any file.
func (m *machine) mustCheckEvents() bool {
	return len(m.OpenEvents) > 0 && m.activity.kind == runActivity && !m.run().DryRun && !m.activity.triedEvents
}

func (m *machine) onEventsTried(ended []EventSeries) {
	hasEnded := func(series EventSeries) bool { return slices.Contains(ended, series) }
	m.OpenEvents = slices.DeleteFunc(slices.Clone(m.OpenEvents), hasEnded)
	m.activity.triedEvents = true
	m.startStep(m.run().Step)
}

func (m *machine) onEventsChecked(r EventsChecked) {
	a := m.activity
	run := m.run()
	if r.Open == "" {
		m.OpenEvents = nil
		run.Reason = ""
		a.awaited = eventWait{}
		m.startStep(run.Step)
		return
	}
	id := namespace.Plain(r.Open)
	giveUp := "cancel"
	if r.Failed {
		giveUp = "rm"
	}
	advice := fmt.Sprintf("retry it with 'godwit task redeliver %[1]s', or discard it with 'godwit task %[2]s %[1]s'", id, giveUp)
	// The recipient may be back hours before the next attempt of the event is due. A run therefore asks for
	// one attempt of its own before it gives up. Otherwise runs would fail long after the outage has ended.
	wait := &a.awaited
	untried := r.Open != wait.tried
	if !untried && (r.Failed || (m.OnDemand && r.NextAttempt.Sub(m.Now) > maxCommandWait)) {
		m.fail(errcode.Errorf(errcode.NotRemoved, "cannot move more files until the previous event is delivered; %s", advice))
		return
	}
	run.Reason = "waiting until the previous event is delivered: task " + id
	resting := r.Failed || !r.NextAttempt.IsZero()
	if resting {
		run.Reason = "waiting for the previous event, which could not be delivered; " + advice
	}
	wait.tryAgain = ""
	if resting && (untried || m.Now.Sub(wait.triedAt) >= eventRetry) {
		wait.tryAgain = r.Open
	}
	if !resting || wait.tryAgain != "" {
		wait.tried = r.Open
		wait.triedAt = m.Now
	}
	if wait.since.IsZero() {
		wait.since = m.Now
	}
	a.next = run.Step
	a.due = m.Now.Add(min(minEventPoll+m.Now.Sub(wait.since)/8, maxEventPoll))
}

// mayNeedSeveralEvents reports whether the step may have to stop after some pages for an early event.
func (m *machine) mayNeedSeveralEvents() bool {
	run := m.run()
	return run.Step == plan.StepRemove && m.Spec.AwaitsEvents() && run.Counts.Arrived > 1 && run.Table.Len() > 1
}

func (m *machine) onEventEndFound(last string) {
	m.activity.eventEnd = last
	m.startDispatch()
}

// confirmArrivals looks at the copies that the next event names. It reports whether that takes a call.
func (m *machine) confirmArrivals() bool {
	run := m.run()
	unmounted := run.Err != nil && run.Err.Code == errcode.DestUnmounted
	concerned := unmounted || (m.Spec.Task != nil && !m.Spec.Outbox)
	if !concerned || run.DryRun || run.Counts.Arrived == 0 {
		return false
	}
	m.call(ConfirmArrivals{
		Pass:      m.pass(),
		Table:     m.Work.Done,
		Unmounted: unmounted,
		Confirmation: plan.Confirmation{
			Run:      run.Number,
			After:    run.Early.After,
			OneEvent: m.activity.kind == abortActivity,
			Blocked:  (len(m.OpenEvents) > 0 && !m.Spec.Outbox) || m.outlasts(run.Err),
			LastRun:  m.Work.Removing,
		},
	})
	return true
}

func (m *machine) onArrivalsConfirmed(done plan.Table) {
	run := m.run()
	run.Counts.Subtract(m.Work.Done.Counts())
	run.Counts.Add(done.Counts())
	m.Work.Done = done
	switch {
	case m.activity.kind == abortActivity:
		m.endAbortedRun()
	case m.activity.eventEnd != "":
		m.renewEventSalt(run)
		run.Early.Through = done.Last()
		m.persist()
		m.announceEarly()
	default:
		m.endCompleteRun()
	}
}

// announceEarly creates the event for the files whose removal has ended. It has the status that the run
// has had so far.
func (m *machine) announceEarly() {
	run := *m.run()
	run.Finished = m.Now.UTC()
	run.Status = statusOf(&run)
	if run.Err != nil {
		run.Status = StatusFailed
	}
	_, _, arrivals := m.tasks(&run)
	// The webhook or command has been removed from the settings during the run, so there is no event to
	// create.
	if arrivals == nil {
		m.onAnnounced(0)
		return
	}
	m.call(Announce{Arrivals: arrivals, Table: m.Work.Done})
}

func (m *machine) onAnnounced(events int) {
	run := m.run()
	if events > 0 {
		m.openEvents(m.nextEvents(run))
	}
	run.Early = EarlyEvents{Parts: run.Early.Parts + events, After: run.Early.Through}
	m.activity.eventEnd = ""
	m.persist()
	m.continueRun()
}
