package syncs

import (
	"fmt"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// This file coordinates a move's file operations with its notification events. The recipient of an event may clear the
// whole destination, so a move neither copies nor removes files while one of its events is undelivered ("open"), and
// removes only as many source files at a time as one event can list. A run that finishes while waiting sends no event
// of its own unless it delivered files. A run that has not started copying also waits for any event that reports the
// sync as overdue.

const (
	// The interval for polling an undelivered notification grows from minEventPoll to maxEventPoll.
	minEventPoll = 50 * time.Millisecond
	maxEventPoll = 5 * time.Second
	// maxCommandWait is the longest that a command running without a server waits for the next attempt to deliver a
	// notification.
	maxCommandWait = time.Minute
	// eventRetry is how often a waiting run requests redelivery of a failed notification.
	eventRetry = time.Minute
	// maxOpenEvents limits how many runs with undelivered notifications are tracked in [State.OpenEvents]. For a move
	// that waits for its notifications, the list grows only if runs finish while still waiting.
	maxOpenEvents = 100
)

// EventSeries identifies a sequence of notifications from one run. A run may split its report into numbered parts, and
// the series covers those from Part onward.
type EventSeries struct {
	// First is the id of the run's first event.
	First string `record:"first"`
	Part  int    `record:"part"`
	// NamesFiles is true if the run delivered any files. If so, its notifications stay pending even after their last
	// delivery attempt fails, because a later notification would allow the recipient to delete files it was never told
	// about.
	NamesFiles bool `record:"names_files"`
}

// EarlyEvents describes the notifications that a run sends before it finishes, when it has too many files for a single
// notification.
type EarlyEvents struct {
	// Parts is the number of notifications created so far. They cover the paths up to After.
	Parts int    `record:"early_parts"`
	After string `record:"early_after"`
	// Through is the last path covered by the notification being created, or "" if there is none.
	Through string `record:"early_through"`
}

// eventWait is the state of a run that is waiting for its notifications to be delivered.
type eventWait struct {
	since time.Time
	// tried is the ID of the last notification whose delivery the run saw attempted or asked to have retried. triedAt
	// is when that happened.
	tried   string
	triedAt time.Time
	// tryAgain is the ID of a notification to redeliver at the next poll, or ""; see [CheckEvents.TryAgain].
	tryAgain string
}

// nextEvents returns the series that identifies the notifications that run has not created yet.
func (s *State) nextEvents(run *Run) EventSeries {
	return EventSeries{First: s.taskID(run, "task"), Part: run.Early.Parts + 1, NamesFiles: run.Counts.Arrived > 0}
}

// followsOpenEvent reports whether a run's next notification could arrive before an earlier one that is still
// undelivered. That is risky, because any notification may prompt the recipient to delete the files listed in the
// earlier one. The next notification is then created only if it has files to report.
func (s *State) followsOpenEvent(run *Run) bool {
	next := s.nextEvents(run)
	return s.Spec.AwaitsEvents() && slices.ContainsFunc(s.OpenEvents, func(open EventSeries) bool { return open != next })
}

// openEvents adds series to the list of notifications that may still be undelivered. It does nothing if the series has
// no ID.
func (s *State) openEvents(series EventSeries) {
	if series.First == "" || !s.Spec.DeliversOnce() || s.Spec.Task == nil {
		return
	}
	kept := s.OpenEvents[max(len(s.OpenEvents)+1-maxOpenEvents, 0):]
	s.OpenEvents = append(slices.Clip(kept), series)
}

// mustCheckEvents reports whether the activity must check for undelivered notifications before it changes any files.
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
	// The recipient may recover hours before the next scheduled delivery attempt. Request one more attempt before
	// giving up, or runs would keep failing long after the outage is over.
	wait := &a.awaited
	untried := r.Open != wait.tried
	waitsTooLong := m.OnDemand && r.NextAttempt.Sub(m.Now) > maxCommandWait
	givesUp := r.Failed || waitsTooLong
	if !untried && givesUp {
		m.fail(errcode.Errorf(errcode.NotRemoved, "cannot move more files until the previous event is delivered; %s", advice))
		return
	}
	run.Reason = "waiting until the previous event is delivered: task " + id
	resting := r.Failed || !r.NextAttempt.IsZero()
	if resting {
		run.Reason = "waiting for the previous event, which could not be delivered; " + advice
	}
	wait.tryAgain = ""
	retryDue := untried || m.Now.Sub(wait.triedAt) >= eventRetry
	if resting && retryDue {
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

// mayNeedSeveralEvents reports whether the step may have to pause partway through to send an intermediate notification.
func (m *machine) mayNeedSeveralEvents() bool {
	run := m.run()
	return run.Step == plan.StepRemove && m.Spec.AwaitsEvents() && run.Counts.Arrived > 1 && run.Table.Len() > 1
}

func (m *machine) onEventEndFound(last string) {
	m.activity.eventEnd = last
	m.startDispatch()
}

// confirmArrivals verifies the copies that the next notification will list. It reports whether it started an
// asynchronous call to do so.
func (m *machine) confirmArrivals() bool {
	run := m.run()
	unmounted := run.Err.HasCode(errcode.DestUnmounted)
	copiesMustStay := m.Spec.Task != nil && !m.Spec.Outbox
	concerned := unmounted || copiesMustStay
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

// announceEarly sends a notification in the middle of a move that has too many files for a single one. The notification
// lists the files that the removal step has processed so far, and includes the run's current status.
func (m *machine) announceEarly() {
	run := *m.run()
	run.Finished = m.Now.UTC()
	run.Status = statusOf(&run)
	if run.Err != nil {
		run.Status = StatusFailed
	}
	_, _, arrivals := m.tasks(&run)
	// The webhook or command was removed from the settings during the run, so there is no event to create.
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
