package syncs

import (
	"fmt"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// This file keeps a sync that has waited from destroying what is newer than its command. A batch looks at the time of each
// file that it replaces or moves. Times cannot justify a deletion, because the files of a folder that was moved in look old.
// After a long wait, the deletion of files that the sync has not written therefore needs an approval.

// Order is the request on which the runs of a sync act, until a user makes another.
type Order struct {
	evidence.Order `record:",inline"`
	// Resumed means that the sync lists its folders again after it has stopped, for an outage that outlasted its retries, a
	// pause or a crash. A single failed request sets only Waited, or any hiccup would make a mirror wait for approval.
	Resumed bool `record:"resumed"`
	// FirstRun is the lowest [Entry.Run] of the files that a run has left in sync under this order.
	FirstRun int64 `record:"first_run"`
}

// AfterWait returns the settings with which a run continues after it was held up.
func (s *Spec) AfterWait() *Spec {
	if s.Order.Waited || s.Order.Time.IsZero() {
		return s
	}
	waited := *s
	waited.Order.Waited = true
	return &waited
}

// AfterFailure is like [Spec.AfterWait], for a temporary error. The usual retries of a run without patience are no wait.
func (s *Spec) AfterFailure() *Spec {
	if s.Template.RetryFor == 0 {
		return s
	}
	return s.AfterWait()
}

// orderOfRun returns the order that limits the active run. Each run of a schedule is a new order, and an approval
// covers exactly the deletions of its report.
func (m *machine) orderOfRun() Order {
	scheduled := !m.OnDemand && (m.Spec.Every != 0 || m.Spec.Cron != "")
	if scheduled || m.Work.Approved || m.Last().DryRun {
		return Order{}
	}
	return m.Order
}

// setOrder changes the order, also for the work that the active run has yet to begin.
func (m *machine) setOrder(order Order) {
	m.Order = order
	if a := m.activity; a != nil && a.kind == runActivity {
		spec := *a.spec
		spec.Order = m.orderOfRun()
		a.spec = &spec
	}
}

// renewOrder is called when a user has requested a run, before that run starts.
func (m *machine) renewOrder() {
	order := Order{FirstRun: m.newest() + 1}
	order.Time = m.Now.UTC()
	m.setOrder(order)
}

// limitRun records the wait that the settings of the active run may have gained.
func (m *machine) limitRun(spec *Spec) {
	if m.activity.kind == runActivity && spec != m.activity.spec {
		m.setOrder(spec.Order)
	}
}

// noteStop records that the work continues later, under the same order.
func (m *machine) noteStop() {
	order := m.Order
	order.Waited = true
	order.Resumed = true
	if order.Time.IsZero() {
		order.Time = m.unrecordedOrder()
		order.FirstRun = max(m.newest(), 1)
	}
	m.setOrder(order)
}

// unrecordedOrder estimates the time of an order that an earlier version has not recorded.
func (m *machine) unrecordedOrder() time.Time {
	at := earliest(m.Updated, m.Outage.Since)
	for _, run := range m.History() {
		if run.Status.Ended() && run.RepeatedBy == 0 && run.Number != m.Last().Earlier.Number {
			break
		}
		at = earliest(at, run.Started)
	}
	return at
}

// noteInterruption is called before a request that may resume work without repeating its command.
func (m *machine) noteInterruption() {
	if m.waits() && (m.Active() != nil || m.Queued) {
		m.noteStop()
	}
}

// hasWholeRunLeft reports whether an unfinished run covers all paths.
func (s *State) hasWholeRunLeft() bool {
	active := s.Active()
	return (s.Queued && !s.QueuedScope.Partial) || (active != nil && !active.Partial)
}

// noteEnd records what a run has seen to be in sync. The cause of its end may be nil.
func (o *Order) noteEnd(run *Run, cause *errcode.Error) {
	switch {
	case run.Number < o.FirstRun || o.Time.IsZero():
	case cause != nil && cause.Code == errcode.DestUnmounted:
		// Copies that were written just before the disk left may be lost. Nobody has taken those away.
		o.FirstRun = run.Number + 1
	case run.Planned && !run.Partial && !run.DryRun:
		o.FirstRun = 1 // the entry of an unchanged file keeps the number of an old run
	}
}

// keepLaterChange ends the entry of a mirror if an earlier run has done what the order asks for the path, and somebody
// has since removed or replaced the copy. This needs no clock. The argument last is the entry of that run.
func (r *Rules) keepLaterChange(e, last *Entry) {
	seen := r.Order.Resumed && last != nil && last.Run >= r.Order.FirstRun
	if !seen || e.Source == nil || e.Action == NoAction || r.DeliversOnce() {
		return
	}
	kept := last.Outcome == Failed && last.Err != nil && last.Err.Code == errcode.DestChanged
	delivered := e.Synced != nil && (last.IsInSync() || last.Outcome == Skipped)
	switch {
	case e.Destination == nil && delivered && e.Synced.Source.Compare(e.Source) != content.Unequal:
		e.Skip()
	case e.Destination == nil, e.Action != Copy:
	case kept, delivered && e.Destination.Conclusive() && !r.isOwn(e):
		e.Fail(errcode.NewerDestination())
	}
}

// isTakenAway reports whether [Rules.keepLaterChange] has skipped the entry.
func (e *Entry) isTakenAway() bool {
	return e.Action == NoAction && e.Outcome == Skipped && e.Run != 0 && e.Source != nil && e.Destination == nil
}

// OwnCopy returns the record of the file that the sync is known to have written or adopted, or nil. A file that only
// looks like the result of an interrupted attempt may as well be somebody's edit with the same size; see [Rules.recoverCopy].
func (e *Entry) OwnCopy() *Synced {
	s := e.Synced
	if s == nil || s.Source == unknownSource(s.Source.Kind) || (s.isArrival() && s.Superseded) {
		return nil
	}
	return s
}

// holds returns why the deletions of a run wait for approval, or "". The argument foreign counts those of files that
// the sync has not written, or that have changed since.
func (o *Order) holds(foreign int64) string {
	if !o.Resumed || foreign == 0 {
		return ""
	}
	return fmt.Sprintf("the sync has waited, and would delete %s that it has not written", files(foreign))
}
