package batch

import (
	"slices"
	"strings"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

const (
	// tickInterval is how often a batch checks its network links and reports progress.
	tickInterval = time.Second
	// checkpointInterval is the minimum interval between progress checkpoints.
	checkpointInterval = 10 * time.Second
	// With --outbox, all files copied since the last checkpoint are delivered again after a crash, so checkpoint more
	// often.
	outboxCheckpointInterval = 2 * time.Second
	// orphanAfter is how long a batch waits without requests before checking whether its parent sync still needs it.
	// orphanRecheck is the interval between further checks while the batch is idle.
	orphanAfter   = 30 * time.Second
	orphanRecheck = time.Hour
	// maxProblemWait is the maximum retry delay. maxHostBusy is the maximum if the server sends Retry-After.
	maxProblemWait = 30 * time.Second
	maxHostBusy    = 5 * time.Minute
	// internalWait is the delay before retrying a failed request to a transfer actor.
	internalWait = 3 * time.Second
)

// NotFound is the error code for a batch that does not exist. Users never see it, so it has no code of its own.
const NotFound = errcode.TaskNotFound

// Apply handles one event and returns the new state and the effects to execute, in order. The caller must not use s afterwards.
// Requests other than Delete fail with [NotFound] if the batch does not exist, and with server.overloaded while it is being
// deleted.
func Apply(s State, ev Event, c Context) (State, []Effect, *errcode.Error) {
	m := machine{State: s, Context: c}
	var err *errcode.Error
	switch ev := ev.(type) {
	case Recovered:
		m.onRecovered(ev)
	case Create, Poll, Pause, Cancel, Delete:
		err = m.onRequest(ev)
	default:
		m.onReport(ev)
	}
	return m.State, m.effects, err
}

// machine holds the state for one call to Apply. Events only update the state; advance then starts or stops
// operations to match it.
type machine struct {
	State
	Context
	effects []Effect
}

func (m *machine) do(e Effect) { m.effects = append(m.effects, e) }

func (m *machine) persist() {
	m.checkpoint = checkpoint{time: m.Now, finished: len(m.Finished)}
	m.do(Persist{})
}

func (m *machine) hasUnrecordedProgress() bool { return len(m.Finished) > m.checkpoint.finished }

func (m *machine) open(r Record) {
	m.State = State{
		Record:     r,
		counts:     r.Plan.Counts,
		large:      map[int]*largeFile{},
		checkpoint: checkpoint{time: m.Now, finished: len(r.Finished)},
		contact:    contact{last: m.Now},
	}
	if m.ended() {
		m.counts = r.Result.Counts
	}
	m.do(WakeAt{m.Now.Add(tickInterval)})
}

func (m *machine) onRecovered(ev Recovered) {
	m.open(ev.Record)
	m.interrupted = true
	m.held = ev.Held
	m.parked = ev.Held
	m.advance()
}

func (m *machine) onRequest(ev Event) *errcode.Error {
	_, deletes := ev.(Delete)
	create, creates := ev.(Create)
	switch {
	case m.deleting && !deletes:
		return &errcode.Error{
			Code:    errcode.Overloaded,
			Op:      "reach batch",
			Message: "the batch is being deleted; try again",
		}
	case m.Exists():
	case deletes:
		return nil
	case creates:
		m.open(create.Record)
		m.Created = m.Now
		m.persist()
	default:
		return &errcode.Error{Code: NotFound, Op: "find batch", Message: "batch not found"}
	}
	m.contact.last = m.Now
	m.contact.needed = false

	switch ev := ev.(type) {
	case Poll:
		return nil
	case Create:
		if m.waitsForResume() {
			m.resume(&ev.Record)
		}
	case Pause:
		if !m.ended() && !m.Paused {
			m.Paused = true
			m.persist()
		}
	case Cancel:
		if !m.Canceled {
			m.Canceled = true
			m.persist()
		}
	case Delete:
		m.deleting = true
	}
	m.advance()
	return nil
}

func (m *machine) resume(settings *Record) {
	if settings.Spec != nil {
		m.Spec = settings.Spec
		m.Sealed = settings.Sealed
	}
	m.Paused = false
	m.held = false
	m.parked = false
	m.problem.failures = 0
	m.problem.notBefore = time.Time{}
	m.persist()
}

func (m *machine) onReport(ev Event) {
	if !m.Exists() {
		return
	}
	switch ev := ev.(type) {
	// Fast path: these events are frequent and never start or stop an operation.
	case SmallDone:
		m.onSmallDone(ev)
		return
	case SmallRetrying:
		m.small.retrying = ev.Reason
		m.Spec = m.Spec.AfterFailure()
		return
	case LargeProgress:
		m.onLargeProgress(ev)
		return

	case Tick:
		m.onTick(ev)
	case SyncAnswered:
		m.onSyncAnswered(ev)
	case PlanRead:
		m.onPlanRead(ev)
	case SlotGranted:
		m.onSlotGranted()
	case Preempted:
		m.stopSmall()
	case Leaving:
		m.onLeaving()
	case SmallEnded:
		m.onSmallEnded(ev)
	case LargeFound:
		m.onLargeFound(ev)
	case LargeEnded:
		m.onLargeEnded(ev)
	case TransfersPaused:
		m.step = noStep
	case ResultWritten:
		m.onResultWritten(ev)
	case CleanedUp:
		m.do(Remove{})
	case Removed:
		m.State = State{}
		return
	}
	m.advance()
}

// advance starts and stops operations to match the state.
func (m *machine) advance() {
	if m.step != noStep {
		if m.deleting && m.step != removing {
			m.do(Interrupt{})
		}
		return
	}
	ending := m.Canceled || m.problem.givenUp
	complete := m.entries != nil && m.remaining() == 0 && !m.small.running()
	switch {
	case m.deleting, m.leaving, ending, complete, m.waitsForResume():
		smallStopped := m.stopSmall()
		largeStopped := m.stopLarge()
		if !smallStopped || !largeStopped {
			return
		}
	}
	switch {
	case m.deleting:
		m.step = removing
		m.do(CleanUp{
			Discard:     m.leftovers(),
			Transfers:   slices.Clone(m.Transfers),
			KeepPartial: m.ended() && !m.Canceled,
		})
	case m.leaving:
		m.release()
	case m.ended():
	case m.waitsForResume() && !ending:
		m.park()
	case m.entries == nil && m.problem.givenUp && !m.parked:
		m.park()
	case m.entries == nil && m.problem.givenUp: // the plan cannot be read
		m.end(m.Plan, m.problem.err)
	case m.entries == nil:
		m.step = readingPlan
		m.do(ReadPlan{})
	case ending || complete:
		m.writeResult()
	default:
		m.advanceSmall()
		m.advanceLarge()
	}
}

func (m *machine) checkpointInterval() time.Duration {
	if m.Spec.Outbox {
		return outboxCheckpointInterval
	}
	return checkpointInterval
}

func (m *machine) onTick(ev Tick) {
	m.restriction = ev.Restriction
	m.do(WakeAt{m.Now.Add(tickInterval)})
	m.reportProgress()
	if m.deleting {
		return
	}
	if m.hasUnrecordedProgress() && m.Now.Sub(m.checkpoint.time) >= m.checkpointInterval() {
		m.persist()
	}
	if !m.contact.asking && m.Now.Sub(m.contact.last) >= orphanAfter {
		m.contact.asking = true
		m.do(AskSync{})
	}
}

func (m *machine) onSyncAnswered(ev SyncAnswered) {
	if !m.contact.asking { // an earlier batch with this ID sent the query
		return
	}
	m.contact = contact{last: m.Now, needed: ev.Err == nil}
	if ev.Err.HasCode(errcode.SyncNotFound) {
		m.deleting = true
	}
}

func (m *machine) onPlanRead(ev PlanRead) {
	m.step = noStep
	if ev.Err != nil {
		m.problem = problem{err: ev.Err, givenUp: true}
		return
	}
	m.restriction = ev.Restriction
	m.entries = append([]plan.Entry{}, ev.Entries...)
	byPath := func(e plan.Entry, path string) int { return strings.Compare(e.Path, path) }
	for _, e := range m.Finished {
		if i, found := slices.BinarySearchFunc(m.entries, e.Path, byPath); found {
			m.entries[i] = e
		}
	}
	m.counts = plan.Counts{}
	for i := range m.entries {
		m.counts.Count(&m.entries[i], m.Run)
	}
}

func (m *machine) replace(i int, e plan.Entry) {
	var before plan.Counts
	before.Count(&m.entries[i], m.Run)
	m.counts.Subtract(before)
	m.counts.Count(&e, m.Run)
	m.entries[i] = e
}

func (m *machine) finish(i int, e plan.Entry) {
	m.replace(i, e)
	if e.Action == plan.NoAction {
		m.Finished = append(m.Finished, e)
	}
	if !m.problem.givenUp {
		m.problem.err = nil
		m.problem.failures = 0
	}
}

// onProblem handles an error that affects all files by either scheduling a retry or giving up.
func (m *machine) onProblem(err *errcode.Error) {
	p := &m.problem
	if p.givenUp {
		return
	}
	m.Spec = m.Spec.AfterFailure()
	p.err = err
	p.failures++
	p.givenUp = !errcode.Retry(err.Code.Class(), p.failures, m.Spec.Template.Retries)
	backoff := min(errcode.Backoff(p.failures, m.Random), maxProblemWait)
	p.notBefore = m.Now.Add(max(backoff, min(err.RetryAfter, maxHostBusy)))
}

// onLeaving handles a node shutdown or handoff.
func (m *machine) onLeaving() {
	m.leaving = true
	// Do not wait for the current step, which may be blocked on transfers that have already stopped. The node that
	// takes over will repeat it.
	if m.step != noStep {
		m.release()
	}
}

// release saves the batch's progress so that another node can take it over.
func (m *machine) release() {
	if m.hasUnrecordedProgress() && !m.deleting {
		m.persist()
	}
	m.do(Release{})
}

// park saves the progress of a stopped batch and pauses its transfers.
func (m *machine) park() {
	if m.parked {
		return
	}
	m.parked = true
	if m.hasUnrecordedProgress() {
		m.persist()
	}
	m.step = pausingTransfers
	m.do(PauseTransfers{slices.Clone(m.Transfers)})
}

func (m *machine) writeResult() {
	if m.Canceled || m.remaining() == 0 {
		m.problem.err = nil
	}
	write := WriteResult{Discard: m.leftovers(), Entries: m.entries}
	// Pause every transfer of the batch, not just those of unfinished files. After a crash, a transfer may still be
	// running even though its file is marked as finished.
	if m.Canceled || m.problem.err != nil || m.interrupted {
		write.Pause = slices.Clone(m.Transfers)
	}
	m.step = writingResult
	m.do(write)
}

func (m *machine) onResultWritten(ev ResultWritten) {
	m.step = noStep
	if ev.Err != nil {
		m.end(m.Plan, ev.Err)
		return
	}
	m.end(ev.Page, m.problem.err)
}

// end marks the batch as finished.
func (m *machine) end(result plan.PageRef, err *errcode.Error) {
	// Do not record a result for a batch that is being deleted. The deletion may have interrupted its work, leaving the
	// result incomplete.
	if m.deleting {
		return
	}
	m.Result = &result
	m.Err = err
	m.Finished = nil
	m.counts = result.Counts
	m.entries = nil
	clear(m.large)
	m.persist()
	m.do(Announce{})
}
