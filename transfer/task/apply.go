package task

import (
	"slices"
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

// Limits on a task's history: the number of attempts kept, and the bytes of output kept per attempt.
const (
	maxHistory = 20
	maxOutput  = 4 << 10
)

// New returns a pending task. The caller must store it and then apply a Due event to start the first attempt.
func New(id string, spec Spec, now time.Time) State {
	return State{ID: id, Spec: spec, Phase: PhasePending, Created: now, Updated: now}
}

// Apply is the task's state transition function. It returns the new state and the effects to execute, in order. The
// caller must not use s afterwards.
//
// The only event that fails is an Update of a task that is not a webhook. Events that do not apply to the current phase
// are ignored.
func Apply(s State, ev Event, c Context) (State, []Effect, *errcode.Error) {
	m := &machine{State: s, c: c}
	var refused *errcode.Error
	switch ev := ev.(type) {
	case Recovered:
		m.onRecovered()
	case Due:
		m.onDue()
	case Permitted:
		if m.isExtra() && m.MayTryAgain(c.Now) { // the permit is for an extra attempt
			m.attemptExtra()
		}
		m.onDue()
	case Delivered:
		m.onDelivered(ev)
	case Interrupted:
		m.onInterrupted(ev)
	case Redeliver:
		m.onRedeliver()
	case TryAgain:
		if m.MayTryAgain(c.Now) {
			m.attemptExtra()
		}
	case Insist:
		if m.MayInsist(c.Now) {
			m.attemptExtra()
		}
	case Update:
		refused = m.onUpdate(ev.Spec)
	case Cancel:
		m.onCancel()
	}
	return m.State, m.effects, refused
}

// machine holds the working state for one call to Apply.
type machine struct {
	State
	c       Context
	effects []Effect
}

func (m *machine) do(e Effect) { m.effects = append(m.effects, e) }

func (m *machine) persist() {
	m.Updated = m.c.Now
	m.do(Persist{})
}

func (m *machine) onRecovered() {
	switch m.Phase {
	case PhasePending:
		m.onDue()
	case PhaseRunning:
		// The previous node died during an attempt. Attempts are saved as running before they start, so there is no way
		// to tell whether this one was executed.
		m.failed(Attempt{Err: m.unknownOutcome("outcome unknown: the node running this attempt is gone")})
	default:
		// Report the outcome again, in case the previous node stopped before doing so.
		m.do(Report{})
	}
}

// unknownOutcome returns the error for an attempt whose outcome is unknown. This happens only for tasks that run a
// command.
func (m *machine) unknownOutcome(message string) *errcode.Error {
	return &errcode.Error{Code: errcode.ExecFailed, Op: "run", Subject: m.Spec.Command, Message: message}
}

// onDue starts an attempt, or waits until the attempt is due.
func (m *machine) onDue() {
	switch {
	case m.Phase != PhasePending || m.c.Leaving:
	case m.expired(m.c.Now):
		m.end(PhaseDeadLetter, m.expiredError())
	case m.NotBefore.After(m.c.Now):
		m.do(Wait{Until: m.NotBefore})
	case m.c.Throttled: // not persisted, so that taking over many waiting tasks needs no writes
		m.NotBefore = time.Time{}
		m.do(AwaitPermit{})
	default:
		m.begin()
	}
}

// begin starts the next regular attempt.
func (m *machine) begin() {
	m.NotBefore = time.Time{}
	m.attempt()
}

func (m *machine) attempt() {
	if m.c.Leaving || m.c.Throttled {
		m.Phase = PhasePending
		m.persist()
		if !m.c.Leaving {
			m.do(AwaitPermit{})
		}
		return
	}
	m.Phase = PhaseRunning
	m.Attempts++
	m.Planned++
	if m.Spec.Kind.recordsStart() {
		m.append(Attempt{Start: m.c.Now, Node: m.c.Node})
		m.persist()
	}
	m.do(Deliver{Number: m.Attempts})
}

func (m *machine) onDelivered(ev Delivered) {
	if m.Phase != PhaseRunning || ev.Number != m.Attempts {
		return
	}
	m.addSubmitted(ev.Submitted)
	if ev.Attempt.Err != nil {
		m.failed(ev.Attempt)
		return
	}
	m.recordOutcome(ev.Attempt)
	m.end(PhaseSucceeded, nil)
}

// addSubmitted appends ids to Submitted, skipping duplicates.
func (m *machine) addSubmitted(ids []string) {
	m.Submitted = slices.Clone(m.Submitted)
	for _, id := range ids {
		if !slices.Contains(m.Submitted, id) {
			m.Submitted = append(m.Submitted, id)
		}
	}
}

// failed ends the current attempt and schedules the next one, if any.
func (m *machine) failed(a Attempt) {
	m.recordOutcome(a)
	if m.isExtra() {
		m.Planned--
	}
	if m.Planned >= m.Spec.Kind.maxAttempts() || isPermanent(m.Spec.Kind, a.Err) {
		m.end(PhaseDeadLetter, a.Err)
		return
	}
	m.Phase = PhasePending
	m.Err = a.Err
	m.NotBefore = m.c.Now.Add(m.delayAfter(a.Err))
	if m.expired(m.NotBefore) {
		m.end(PhaseDeadLetter, a.Err)
		return
	}
	m.persist()
	m.do(Wait{Until: m.NotBefore})
}

// isExtra reports whether the current attempt is an extra one outside the retry schedule. NotBefore then still holds
// the time of the next regular attempt.
func (m *machine) isExtra() bool { return !m.NotBefore.IsZero() }

// delayAfter returns how long to wait after the current attempt failed with err.
func (m *machine) delayAfter(err *errcode.Error) time.Duration {
	if m.isExtra() {
		return max(m.NotBefore.Sub(m.c.Now), min(err.RetryAfter, maxRetryAfter))
	}
	return backoff(m.Planned, err.RetryAfter, m.c.Random)
}

// onInterrupted handles an attempt that the node itself aborted. The receiver is not at fault, so the attempt does not
// count toward the limit, and the node that takes over retries it immediately. If the task runs a command, the attempt
// stays in the history and the next one gets a new number.
func (m *machine) onInterrupted(ev Interrupted) {
	if m.Phase != PhaseRunning || ev.Number != m.Attempts {
		return
	}
	m.Phase = PhasePending
	m.Planned--
	if !m.Spec.Kind.recordsStart() {
		m.Attempts--
		return
	}
	if ev.Attempt.Err == nil {
		ev.Attempt.Err = m.unknownOutcome("attempt was aborted by a node shutdown")
	}
	m.Err = ev.Attempt.Err
	m.recordOutcome(ev.Attempt)
	m.persist()
}

// onRedeliver delivers the task again. A finished task starts a new series of attempts under the same ID. A pending
// task starts its next attempt immediately.
func (m *machine) onRedeliver() {
	switch {
	case m.Phase == PhasePending:
		m.begin()
	case m.Phase.Ended():
		m.Spec.Expires = time.Time{} // manual redelivery overrides the expiry
		m.restartPlan()
	}
}

// attemptExtra starts an extra attempt. It does not count toward the attempt limit, because a frequently running sync
// could otherwise use up all attempts within minutes.
func (m *machine) attemptExtra() {
	switch m.Phase {
	case PhasePending:
		m.attempt()
	case PhaseDeadLetter: // repeat the final attempt
		m.Planned = m.Spec.Kind.maxAttempts() - 1
		m.Finished = time.Time{}
		m.begin()
	}
}

// MayTryAgain reports whether the last attempt failed in a way that allows [TryAgain].
func (s *State) MayTryAgain(now time.Time) bool {
	return s.mayRepeat(now) && !isPermanent(s.Spec.Kind, s.Err) && !s.mayCrashNode()
}

// MayInsist reports whether the last attempt failed in a way that allows [Insist].
func (s *State) MayInsist(now time.Time) bool {
	mayRevive := s.Phase == PhaseDeadLetter && s.mayRepeat(now)
	return s.MayTryAgain(now) || mayRevive
}

// mayRepeat reports whether an attempt failed, and neither a user nor the receiver objects to another one now.
func (s *State) mayRepeat(now time.Time) bool {
	if s.Err == nil || len(s.History) == 0 || s.Err.Code == errcode.TaskCanceled {
		return false
	}
	waited := now.Sub(s.History[len(s.History)-1].End)
	return s.Err.RetryAfter <= 0 || waited >= min(s.Err.RetryAfter, maxRetryAfter)
}

// mayCrashNode reports whether the last attempt ran a command that was not seen to exit.
func (s *State) mayCrashNode() bool {
	return s.Spec.Kind == Exec && !s.History[len(s.History)-1].HasExit
}

// restartPlan resets the retry schedule and starts a new series of attempts.
func (m *machine) restartPlan() {
	m.Phase = PhasePending
	m.Planned = 0
	m.Err = nil
	m.NotBefore = time.Time{}
	m.Finished = time.Time{}
	if m.Spec.Kind.recordsStart() {
		m.begin()
		return
	}
	// Use Wait to start the attempt in a later call to Apply. The state is about to be saved, and only tasks that run a
	// command may be saved as running.
	m.persist()
	m.do(Wait{Until: m.c.Now})
}

// onUpdate changes how the webhook is called and delivers again. An attempt in progress is
// stopped.
func (m *machine) onUpdate(by Spec) *errcode.Error {
	if m.Spec.Kind != Webhook {
		return &errcode.Error{
			Code:    errcode.State,
			Op:      "change task",
			Subject: m.ID,
			Message: "cannot change a task that has no webhook",
		}
	}
	m.Spec = m.Spec.with(by)
	if m.Phase == PhaseRunning {
		m.do(Stop{})
	}
	m.restartPlan()
	return nil
}

// onCancel cancels an unfinished task.
func (m *machine) onCancel() {
	if m.Phase.Ended() {
		return
	}
	err := &errcode.Error{Code: errcode.TaskCanceled, Op: "run task", Subject: m.ID, Message: "task was canceled"}
	if m.Phase == PhaseRunning {
		m.do(Stop{})
		if m.Spec.Kind.recordsStart() {
			m.recordOutcome(Attempt{Err: err})
		}
	}
	m.end(PhaseDeadLetter, err)
}

func (m *machine) end(p Phase, err *errcode.Error) {
	m.Phase = p
	m.Err = err
	m.Finished = m.c.Now
	m.NotBefore = time.Time{}
	m.persist()
	m.do(Report{})
}

// expired reports whether the message is expired at the given time.
func (m *machine) expired(at time.Time) bool {
	return !m.Spec.Expires.IsZero() && !at.Before(m.Spec.Expires) && !clock.WasUnset(m.Spec.Expires, at)
}

// expiredError returns the error for an expired task.
func (m *machine) expiredError() *errcode.Error {
	if m.Err != nil {
		return m.Err
	}
	return &errcode.Error{
		Code:    errcode.Timeout,
		Op:      "send",
		Subject: m.Spec.Channel,
		Message: "the notification expired before it could be sent",
	}
}
