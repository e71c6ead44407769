package completion

import (
	"maps"
	"slices"
	"time"

	"godwit/transfer"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

const (
	// retryInterval is how long to wait for an effect's response before repeating it.
	retryInterval = time.Minute
	// checkInterval is how often the members or the task are polled, in case a report was lost.
	checkInterval = 5 * time.Minute
	// cancelDelay is how long to wait for members to respond to CheckMembers before canceling them. It gives failed
	// members time to report their state, because canceling them would discard their partial data.
	cancelDelay = 5 * time.Second
	// maxMemberBytes limits the total size of the member IDs, so that they fit in a record.
	maxMemberBytes = 3 << 20
	// memberOverhead is the per-ID encoding overhead in a record, in bytes.
	memberOverhead = 3
)

// New returns the initial state and the first effects of a group with a normalized spec. For a
// group that retries another group, adopt lists the members to take over from that parent group.
// The new group enables itself once it has taken them over; see RetrySpec.
func New(spec Spec, now time.Time, adopt ...string) (State, []Effect) {
	m := &machine{
		now: now,
		State: State{
			Spec:    spec,
			Phase:   PhaseOpen,
			Created: now,
			Members: map[string]transfer.Phase{},
		},
	}
	if spec.AutoEnableAfter > 0 {
		m.AutoEnable = now.Add(spec.AutoEnableAfter)
	}
	if len(adopt) > 0 {
		m.Adopting = slices.Compact(slices.Sorted(slices.Values(adopt)))
	}
	m.countBytes()
	m.do(Persist{})
	m.requestOutstanding()
	m.wakeUp()
	return m.State, m.effects
}

// Apply is the group's state transition function. It returns the new state and the effects to execute, in order. The
// caller must not use s or its maps afterwards.
//
// A command may fail with completion.enabled, members.invalid or state.conflict, or with server.overloaded while the
// members are still being loaded. A report that does not apply to the current phase is ignored.
func Apply(s State, ev Event, c Context) (State, []Effect, *errcode.Error) {
	m := &machine{State: s, now: c.Now, mustCheck: c.TracksRollbacks}
	err := m.handle(ev)
	m.wakeUp()
	return m.State, m.effects, err
}

// machine holds the working state for one call to Apply.
type machine struct {
	State
	now     time.Time
	effects []Effect
	// mustCheck is set if a decision has to wait for RollbacksChecked. lostWrites is the result of that check.
	mustCheck, lostWrites bool
}

func (m *machine) do(e Effect) { m.effects = append(m.effects, e) }

func (m *machine) handle(ev Event) *errcode.Error {
	switch ev := ev.(type) {
	case Join:
		return m.onJoin(ev.ID)
	case Enable:
		m.onEnable()
	case Cancel:
		return m.onCancel(ev.TaskExists)
	case Delete:
		return m.onDelete(ev.Force)
	case SetDeadline:
		m.onSetDeadline(ev.Time)
	case Recovered:
		m.onRecovered()
	case Left:
		m.onLeft(ev.ID)
	case Ended:
		m.onEnded(ev)
	case Retried:
		m.onRetried(ev.ID)
	case MembersRead:
		m.onMembersRead(ev.IDs)
	case Adopted:
		m.onAdopted(ev.ID)
	case RollbacksChecked:
		m.onRollbacksChecked(ev.LostWrites)
	case TaskCreated:
		m.markCreated(func(e Effect) bool { _, ok := e.(CreateTask); return ok })
	case Notified:
		m.markCreated(func(e Effect) bool { n, ok := e.(Notify); return ok && n.Index == ev.Index })
	case TaskEnded:
		m.onTaskEnded(ev)
	case RetryCreated:
		m.onRetryCreated()
	case Tick:
		m.onTick()
	}
	return nil
}

// onEnable handles the Enable command. It does nothing if the group is already enabled, or is still
// adopting members and will enable itself afterwards.
func (m *machine) onEnable() {
	if m.Phase == PhaseOpen && len(m.Adopting) == 0 {
		m.enable()
	}
}

// enable closes the group to new members.
func (m *machine) enable() {
	m.Phase = PhaseEnabled
	m.Enabled = m.now
	m.Adopting = nil
	m.memory.adopting = nil
	m.do(Persist{})
	m.awaitMembers()
}

// awaitMembers starts waiting for the members of an enabled group to finish. It rechecks all failed members, because
// they may have been retried without notifying the group.
func (m *machine) awaitMembers() {
	for id, phase := range m.Members {
		if phase == transfer.PhaseFailed {
			m.setPhase(id, "")
		}
	}
	m.memory.cancelAt = m.now.Add(cancelDelay)
	m.requestOutstanding()
	m.decide()
}

func (m *machine) onSetDeadline(deadline time.Time) {
	if m.Phase == PhaseOpen && !deadline.Equal(m.Spec.Deadline) {
		m.Spec.Deadline = deadline
		m.do(Persist{})
	}
}

func (m *machine) onDelete(force bool) *errcode.Error {
	mustBeEmpty := m.Phase == PhaseOpen && !force
	switch {
	case len(m.Adopting) > 0:
		return m.refuse(errcode.State, "delete", "a retry of the group is still in progress; wait for it to finish")
	case mustBeEmpty && m.MembersUnread:
		return m.refuse(errcode.Overloaded, "delete", "members are still being loaded; try again")
	case mustBeEmpty && len(m.Members) > 0:
		return m.refuse(errcode.State, "delete", "group is not empty; enable it and wait for it to finish")
	case m.Phase == PhaseOpen, m.Phase.Ended():
		m.do(Remove{})
		return nil
	case m.Phase == PhaseTriggered:
		return m.refuse(errcode.State, "delete", "task is still running; cancel it with: godwit task cancel "+m.TaskID)
	}
	return m.refuse(errcode.State, "delete", "not finished yet; to end it without its task: godwit completion cancel "+m.Spec.ID)
}

func (m *machine) refuse(code errcode.Code, command, why string) *errcode.Error {
	return &errcode.Error{
		Code:    code,
		Op:      command,
		Subject: m.Spec.ID,
		Message: "cannot " + command + " a completion group that is " + string(m.Phase) + ": " + why,
	}
}

// onRecovered resumes from a loaded record. Member phases are checked again, because a failed member may have been
// retried.
func (m *machine) onRecovered() {
	m.memory = memory{cancelAt: m.now.Add(cancelDelay)}
	if m.Phase.Undecided() {
		m.Completed = 0
		m.Failed = 0
		m.Canceled = 0
		m.Members = maps.Clone(m.Members)
		for id := range m.Members {
			m.Members[id] = ""
		}
		m.countBytes()
	}
	m.requestOutstanding()
	m.checkOpenMembers()
	m.onTime()
	m.decide()
}

func (m *machine) onTick() {
	if m.now.Before(m.memory.wakeAt) {
		// The timer fired early because the clock was set back or runs slow. Clear wakeAt so that a new timer is
		// requested.
		m.memory.wakeAt = time.Time{}
	}
	if every := m.interval(); every > 0 && !m.now.Before(m.memory.lastCheck.Add(every)) {
		m.requestOutstanding()
	}
	m.onTime()
}

// requestOutstanding repeats the effects that are still awaiting a response.
func (m *machine) requestOutstanding() {
	m.memory.lastCheck = m.now
	switch m.Phase {
	case PhaseOpen:
		if m.MembersUnread {
			m.do(ReadMembers{})
		}
		if ids := m.toAdopt(); len(ids) > 0 {
			m.do(Adopt{IDs: ids, From: m.Spec.Parent})
		}
	case PhaseEnabled:
		switch {
		case m.MembersUnread:
			m.do(ReadMembers{})
		case m.memory.decision != nil:
			m.effects = append(m.effects, m.memory.uncreated...)
		default:
			m.checkWaitingMembers()
		}
	case PhaseTriggered:
		m.do(AskTask{ID: m.TaskID})
	}
}

// interval returns how often requestOutstanding runs, or 0 for never.
func (m *machine) interval() time.Duration {
	switch {
	case m.Phase == PhaseOpen && !m.MembersUnread && len(m.Adopting) == 0, m.Phase.Ended():
		return 0
	case m.Phase == PhaseTriggered, m.undecided():
		return checkInterval
	}
	return retryInterval
}

// onTime enables the group or cancels its members if the respective deadline has passed.
func (m *machine) onTime() {
	if at := m.autoEnable(); !at.IsZero() && !m.now.Before(at) {
		m.enable()
	}
	if at := m.cancelTime(); !at.IsZero() && !m.now.Before(at) {
		m.memory.cancelAt = m.now.Add(retryInterval)
		m.do(CancelMembers{IDs: m.waiting()})
	}
}

// autoEnable returns when the group is enabled automatically, or the zero time for never.
func (m *machine) autoEnable() time.Time {
	if m.Phase == PhaseOpen && len(m.Adopting) == 0 {
		return m.AutoEnable
	}
	return time.Time{}
}

// cancelTime returns when unfinished members are canceled, or the zero time for never.
func (m *machine) cancelTime() time.Time {
	if m.Spec.Deadline.IsZero() || !m.undecided() || m.ended() == len(m.Members) {
		return time.Time{}
	}
	return clock.Later(m.Spec.Deadline, m.memory.cancelAt)
}

// wakeUp requests the next Tick if its time has changed.
func (m *machine) wakeUp() {
	var asked time.Time
	if every := m.interval(); every > 0 {
		asked = m.memory.lastCheck.Add(every)
	}
	wake := clock.Earliest(asked, m.autoEnable(), m.cancelTime())
	if !wake.Equal(m.memory.wakeAt) {
		m.memory.wakeAt = wake
		m.do(WakeAt{Time: wake})
	}
}
