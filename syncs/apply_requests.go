package syncs

import (
	"slices"
	"strings"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/schedule"
)

// A request that starts, resumes or approves a run also queues a new run, whose number is returned to the caller. The
// new run's counts and report include the files copied and deleted by the preceding unfinished run; see [EarlierRun].
// If the preceding run had to wait for a user, it is considered outdated; see [Work.Outdated].

// onRequest handles a user request.
func (m *machine) onRequest(ev Event) *errcode.Error {
	_, creates := ev.(Create)
	_, removes := ev.(Remove)
	switch {
	case !m.Exists() && !creates:
		return NotFound(m.Name)
	case m.Work.Removing && removes:
		return nil
	case m.Work.Removing && m.Draft:
		return m.refuse(errcode.ShuttingDown, "previous dry run is being deleted; try again")
	case m.Work.Removing:
		return m.refuse(errcode.State, "the sync is being deleted; try again")
	}
	if err := m.change(ev); err != nil {
		return err
	}
	m.persist()
	return nil
}

func (m *machine) refuse(code errcode.Code, why string) *errcode.Error {
	return &errcode.Error{Code: code, Op: "change sync", Subject: m.Name, Message: why}
}

// change applies a request to the state.
func (m *machine) change(ev Event) *errcode.Error {
	switch ev := ev.(type) {
	case Create:
		return m.create(ev)
	case Remove:
		m.Work.Removing = true
		if m.mayHaveUnannouncedFiles() {
			m.cancelRun()
		}
		return nil
	case Cancel:
		if m.Previewing() && (m.waits() || m.Draft) {
			m.CancelPreview(m.Now.UTC())
			return nil
		}
	}
	if m.Draft {
		return NotFound(m.Name)
	}
	switch ev := ev.(type) {
	case RequestRun:
		return m.onRunRequest(ev)
	case Pause:
		m.Paused = true
		m.AllowedRun = 0
	case Interrupt:
		m.Interrupted = m.Interrupted || m.hasUnfinishedRun()
	case Resume:
		if !ev.Followed || m.Paused {
			m.noteInterruption()
		}
		if m.Interrupted && !m.Paused && m.keepsWaiting() {
			m.Interrupted = false
			break
		}
		m.resume(m.unpause)
	case Cancel:
		m.dropQueued()
		m.CancelPreview(m.Now.UTC())
		m.SupersedePreview()
		m.cancelRun()
	case Approve:
		return m.approve(ev)
	case Acknowledge:
		m.acknowledge(ev)
	}
	return nil
}

func (m *machine) create(ev Create) *errcode.Error {
	updates := len(ev.BasedOn) > 0
	if updates && !slices.Equal(ev.BasedOn, m.Sealed.Version()) {
		return m.refuse(errcode.Stale, "settings were changed by another request; try again")
	}
	if !m.Exists() {
		m.State = State{Created: m.Now.UTC(), Draft: true, Extras: plan.ExtrasUnknown}
	}
	if refusal := m.keepRetryFor(&ev); refusal != nil {
		return refusal
	}
	spec := ev.Spec
	changed := m.Draft || !sameSettings(spec, &m.Spec)
	switch {
	case m.Draft:
		m.Spec = *spec
		m.Sealed.Sync = ev.Sealed
	case changed && !ev.Replace:
		return m.refuse(errcode.IDConflict, "sync already exists with different settings")
	case !spec.SameDestination(&m.Spec):
		return m.refuse(errcode.IDConflict,
			"sync already exists with a different destination; remove it, or choose another name")
	}
	change, refusal := m.sourceChange(ev)
	switch {
	case refusal != nil:
		return refusal
	case m.asksForPreview(ev):
		return m.preview(spec, ev.Sealed, change, Scope{})
	}
	if refusal := m.checkNotCanceling(spec); refusal != nil && !updates {
		return refusal
	}
	m.Extras = m.extrasFor(spec)
	if change != nil {
		m.SourceChange = change
		m.Extras = change.Extras
	}
	if changed && !sameWork(spec, &m.Spec) {
		m.dropWork()
		m.Work.QueuedDryRun = spec.DryRun
	}
	sameSchedule := spec.Every == m.Spec.Every && spec.Cron == m.Spec.Cron
	keepsSchedule := updates && sameSchedule
	m.noteList(spec)
	m.Spec = *spec
	m.Sealed.Sync = ev.Sealed
	m.Draft = false
	m.expect()
	m.SupersedePreview()
	if changed {
		m.ConfiguredBy = ev.By
		m.ConfiguredByUser = ev.ByUser
	}
	if changed && !keepsSchedule {
		m.NextRun = schedule.Next(spec.Every, spec.Cron, m.Now, m.Now)
	}
	m.takeDisks(ev.Disks)
	if ev.Run {
		m.bind(ev.Binding)
		m.renewSubmission()
	}
	switch {
	case !ev.Run:
	case m.OnDemand: // Ctrl-C may have paused the sync, and repeating the command resumes it
		m.requestRun(m.unpause)
	case m.repeatsUntilStable() && !m.Paused:
		m.queue(spec.DryRun, Scope{})
		m.resume(m.unpause)
	default:
		m.requestRun(m.allowRuns)
	}
	return nil
}

// repeatsUntilStable reports whether the sync is scheduled to run at least once per --stable-for period. If so, the
// first run need not wait for files that are still changing. Like a scheduled run, it leaves them to later runs.
func (m *machine) repeatsUntilStable() bool {
	return m.Spec.Every > 0 && m.Spec.Every <= m.Spec.Stability().Period
}

// sameSettings reports whether two syncs have the same settings, ignoring differences that depend only on the commands
// that created them.
func sameSettings(a, b *plan.Spec) bool {
	x := *a
	x.Template.CredentialsHash = b.Template.CredentialsHash
	x.Template.RetryFor = b.Template.RetryFor // a command may be repeated with or without --detach
	x.Template.SourceMount = b.Template.SourceMount
	x.Template.DestinationMount = b.Template.DestinationMount
	return x.Equal(b)
}

// sameWork reports whether a plan made with one spec is still valid for the other.
func sameWork(a, b *plan.Spec) bool {
	rewrites := a.Rewrites() || b.Rewrites()
	if rewrites && !slices.Equal(a.Template.ObjectHeaders, b.Template.ObjectHeaders) {
		return false // files already copied have the old headers
	}
	x := *a
	x.Template = b.Template
	x.Every = b.Every
	x.Cron = b.Cron
	x.ExpectEvery = b.ExpectEvery
	x.KeepRuns = b.KeepRuns
	x.Task = b.Task
	x.Notifications = b.Notifications
	return a.SameEnds(b) && a.Template.Site == b.Template.Site && x.Equal(b)
}

// sourceChange returns how the sync's index must be adapted because a request changes the source, or nil if the index
// can be used as is.
func (m *machine) sourceChange(ev Create) (*plan.SourceChange, *errcode.Error) {
	switch {
	case ev.Takeover == nil && ev.Spec.SameEnds(&m.Spec):
		return nil, nil
	case m.SourceChange != nil && m.SourceChange.Predecessor != "":
		// The sync is already taking over from another one, so this request is a retry and there is nothing new to
		// record.
		return nil, nil
	case ev.Takeover == nil:
		return m.changeTo(ev.Spec, plan.Users{}), nil
	case len(m.Index) > 0 || m.Active() != nil:
		return nil, m.refuse(errcode.State, "sync was started by another command; try again")
	}
	return ev.Takeover, nil
}

// dropWork is called when the sync's settings change. It cancels the active run and any deletions awaiting approval,
// because they were planned with the old settings, and renumbers the queued run.
func (m *machine) dropWork() {
	m.cancelRun()
	m.Requeue()
	m.Apart = false
	if last := m.Last(); last != nil && last.Status == StatusHeld {
		last.Status = StatusCanceled
		last.Reason = "the settings changed before the deletions were approved"
	}
}

// asksForPreview reports whether a request with new settings asks for a single dry run, as opposed to putting the sync
// in dry-run mode permanently. A sync that copies files is never switched to dry-run mode.
func (m *machine) asksForPreview(ev Create) bool {
	if !ev.Spec.DryRun || !ev.Replace {
		return false
	}
	copies := !m.Spec.DryRun
	runsOnce := ev.Run && !ev.Spec.HasSchedule()
	return copies || runsOnce
}

// preview starts a dry run, or joins a running one that has the same settings. A sync does only one thing at a time, so
// runs requested in the meantime wait for the dry run to finish.
func (m *machine) preview(spec *plan.Spec, sealed []byte, change *plan.SourceChange, scope Scope) *errcode.Error {
	switch {
	case m.wanted() == runActivity:
		return m.refuse(errcode.State,
			"a run is in progress; wait for it to finish, or pause it: godwit sync pause "+namespace.Plain(m.Name))
	case m.Previewing() && sameSettings(spec, &m.Preview.Spec) && slices.Equal(scope.Files, m.Preview.Run.Files):
		m.Preview.Superseded = false
	default:
		m.StartPreview(spec, change, m.Now.UTC())
		m.Preview.Run.Scope = scope
		m.Sealed.Preview = sealed
	}
	return nil
}

// requestRun queues a run and resumes the active one. The active run alone does not satisfy the request, because it may
// have listed the source before the request was made.
func (m *machine) requestRun(release func()) {
	m.queue(m.Spec.DryRun, Scope{Requested: true})
	m.resume(release)
	if m.activity != nil {
		// The active run may be waiting for a notification whose delivery failed, which blocks the new run too. Clear
		// the tried field so that delivery is retried immediately.
		m.activity.awaited.tried = ""
	}
}

func (m *machine) queue(dry bool, scope Scope) {
	if m.Queued {
		scope = scope.with(m.QueuedScope)
	}
	m.QueuedScope = scope
	m.Queue()
	m.Work.QueuedDryRun = dry
}

// allowRuns lets the unfinished run and the queued run proceed, but keeps a paused sync paused for later runs.
// Otherwise, testing a changed sync once would re-enable its schedule. A one-off sync has no later runs, so it is
// unpaused.
func (m *machine) allowRuns() {
	switch {
	case !m.Paused || m.Spec.OneOff():
		m.unpause()
	case m.Queued:
		m.AllowedRun = m.QueuedRun
	default:
		m.AllowedRun = m.newest()
	}
}

// resume lets the sync's runs proceed. If a run is unfinished, it also queues a follow-up run that lists the source
// again. The release argument is either unpause or allowRuns.
func (m *machine) resume(release func()) {
	active := m.Active()
	if active != nil && m.Work.Ending == "" {
		// If the active run had to wait for a user, its listing may be days old, so it must not count as a success. The
		// queued run then reports the result for both. A run that never waited reports its own result.
		m.follow(active, m.waits() || m.Work.Approved)
	}
	if active != nil && m.Queued {
		m.Work.Followed = true
	}
	// The command that resumes the sync waits for the queued run, even if the schedule queued it. Mark the run as
	// requested so that it reports files skipped because they are still changing.
	if m.OnDemand && m.Queued {
		m.QueuedScope.Requested = true
	}
	// A restart must not extend the outage deadline. But if the deadline passed while nothing was running, reset it, or
	// the first failure would be final.
	if m.Paused || m.reached(m.outageDeadline()) {
		m.Outage.Since = time.Time{}
	}
	release()
	m.Interrupted = false
	m.Outage.Err = nil
	m.nextAttempt = time.Time{}
	m.SupersedePreview()
	m.startQueued()
}

// follow queues another run to start after the given one, unless one is queued already. If outdated is set, the given
// run's listing may be stale, so the queued run is extended to cover all of its paths again.
func (m *machine) follow(run *Run, outdated bool) {
	if !m.Queued {
		m.queue(run.DryRun, run.Scope)
		m.QueuedBinding = run.Binding
	}
	if outdated {
		m.Work.Outdated = true
		m.QueuedScope = m.QueuedScope.with(run.Scope)
	}
	m.Work.Followed = true
}

// dropQueued discards the queued run. If the last run was outdated, it sent no notifications, because the queued run
// was going to report for both. In that case its final processing is repeated, so that webhooks still report it. See
// TestOutdatedRunHasATaskIfItsSuccessorIsDropped.
func (m *machine) dropQueued() {
	if run := m.Last(); run != nil && run.RepeatedBy != 0 { // the run will not be repeated, so its result is final
		run.RepeatedBy = 0
		m.Outage = Outage{}
	}
	if run := m.Last(); m.Work.Outdated && run.Status.Ended() && m.mayLeaveTasks(run) {
		if m.Spec.Task != nil {
			run.TaskID = m.taskID(run, "task")
		}
		m.Work.Announce = true
		if m.activity != nil && m.activity.kind == wrapUpActivity {
			m.endActivity()
		}
	}
	m.Queued = false
	m.QueuedScope = Scope{}
	m.QueuedBinding = nil
	m.QueuedDisks = request.Disks{}
	m.Work.Followed = false
	m.Work.Outdated = false
}

func (m *machine) cancelRun() {
	if m.Active() != nil && (m.Work.Ending == "" || m.removesAfterFailure() || m.outlasts(m.Last().Err)) {
		m.Last().Err = nil
		m.Work.Ending = StatusCanceled
	}
}

// approve resumes a run that is waiting for approval of its deletions, and lets it execute them.
func (m *machine) approve(ev Approve) *errcode.Error {
	last := m.Last()
	m.noteInterruption()
	switch {
	case last != nil && ev.Run != 0 && ev.Run != last.Number:
		return m.refuse(errcode.State, "only the last run can be approved; review its deletions")
	case last != nil && m.Work.Approved: // repeated request
	case last != nil && last.Status == StatusIncomplete && strings.HasPrefix(last.Reason, nothingDeleted):
		return m.refuse(errcode.State, "the last run is incomplete, so it cannot be approved; "+last.Reason)
	case last == nil || last.Status != StatusHeld || m.Work.Announce:
		return m.refuse(errcode.State, "no deletions are awaiting approval")
	default:
		last.Status = StatusRunning
		last.Step = plan.StepDelete
		last.Finished = time.Time{}
		last.Reason = ""
		last.Acknowledged = time.Time{}
		last.Approved = m.Now.UTC()
		last.ApprovedBy = ev.By
		last.ApprovedByUser = ev.ByUser
		m.Work.Approved = true
	}
	if !ev.OnlyDeletions {
		m.resume(m.allowRuns)
		return nil
	}
	// The user approved only the deletions that they reviewed, but approval also lets the queued run start. Give that
	// run an empty Binding, which forbids all overwrites and deletions, so that it cannot destroy unreviewed files.
	if m.Queued && m.waits() {
		m.QueuedBinding = &plan.Binding{}
	}
	m.allowRuns()
	m.Interrupted = false
	m.SupersedePreview()
	return nil
}
