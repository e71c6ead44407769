package syncs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const (
	// maxPlanDelay is the longest wait before a listing is retried.
	maxPlanDelay = 5 * time.Second
	// nameCacheTime is how long a FUSE or SMB mount, local or behind a server, may still report a deleted file under a
	// different spelling of its name.
	nameCacheTime = 1200 * time.Millisecond
)

// startQueued begins the queued run if nothing blocks it, and reports whether it did.
func (m *machine) startQueued() bool {
	if !m.Queued || m.waits() {
		return false
	}
	if busy := m.Active() != nil || m.activity != nil || m.wanted() != noActivity; busy {
		return false
	}
	run := Run{
		Number:  m.QueuedRun,
		DryRun:  m.Work.QueuedDryRun,
		Status:  StatusRunning,
		Step:    plan.StepCopy,
		Scope:   m.QueuedScope,
		Binding: m.QueuedBinding,
		Disks:   m.QueuedDisks,
		Started: m.Now.UTC(),

		ConfiguredBy:     m.ConfiguredBy,
		ConfiguredByUser: m.ConfiguredByUser,
	}
	m.SupersedePreview()
	if last := m.Last(); last != nil {
		// Keep a dry run's report until the second run after it starts. The first run may have been queued behind the
		// dry run, in which case it starts before the caller has had a chance to read the report.
		if m.Preview != nil && m.Preview.Run.Number < last.Number {
			m.Preview = nil
		}
		if m.Work.Followed && !last.DryRun && !run.DryRun {
			run.Earlier = EarlierRun{Number: last.Number, Counts: last.Counts, Table: last.Table, RenamedFolders: last.RenamedFolders}
			// The last run had to wait for a user, so it left its notifications to this run; see [Work.Outdated]. The
			// counts that it carried over from the run before it are therefore still unreported. Include them too.
			if m.Work.Outdated {
				run.Earlier.Counts = last.Total()
			}
		}
		m.inheritConcerns(last, &run)
		m.remember(last)
		run.Mounts = last.Mounts
		last.Mounts = nil
		last.Disks = request.Disks{}
		last.Table = nil
		last.FolderErrors = nil
		last.Earlier.Table = nil
	} else if m.SourceChange != nil {
		run.Mounts = m.SourceChange.Mounts
	} else {
		run.Mounts = mountsOf(&m.Spec)
	}
	m.Runs = append([]Run{run}, m.Runs[:min(len(m.Runs), MaxRuns-1)]...)
	m.Queued = false
	m.QueuedScope = Scope{}
	m.QueuedBinding = nil
	m.QueuedDisks = request.Disks{}
	m.Work = Work{}
	return true
}

// mountsOf returns the mount points that contained the folders when the sync was requested. After a crash, the first
// run may start while they are unmounted. The run must still record them; otherwise, repeating the command would
// replace the settings and then write into the empty mount point.
func mountsOf(s *plan.Spec) (points []string) {
	for _, point := range []string{s.Template.SourceMount, s.Template.DestinationMount} {
		if point != "" && !slices.Contains(points, point) {
			points = append(points, point)
		}
	}
	return points
}

// takeRun initializes the activity for the active run.
func (m *machine) takeRun() {
	spec := m.Spec
	spec.MaxDelete.SourceChange = m.SourceChange
	spec.Binding = m.Last().Binding
	spec.Submission = m.runSubmission()
	spec.KeepsFailures = m.keepsWaiting()
	if m.Outage.Wasteful && !spec.KeepsFailures { // quick retries would repeat the data, too
		spec.Template.Retries = 0
	}
	m.Last().restrict(&spec)
	m.activity.number = m.Last().Number
	m.activity.spec = &spec
	m.activity.index = m.Index
	m.pin(m.Work.Source)
	m.releaseDisks()
	m.requireDisks()
}

// run returns the run that the activity executes.
func (m *machine) run() *Run {
	if m.activity.kind == previewActivity {
		return &m.Preview.Run
	}
	return m.Last()
}

func (m *machine) pass() Pass {
	return Pass{Spec: m.activity.spec, Run: *m.run(), Began: m.activity.began}
}

// continueRun continues the active run from its stored state.
func (m *machine) continueRun() {
	switch run := m.run(); {
	case m.activity.kind == runActivity && run.Binding != nil && run.Binding.Of != "":
		m.call(CopyPreview{run.Number, *run.Binding})
	case run.Early.Through != "":
		m.announceEarly()
	case m.activity.kind == abortActivity:
		m.startDispatch()
	default:
		m.startStep(run.Step)
	}
}

// startStep starts or resumes a step of the run. Each step waits for undelivered notifications, pins the source
// revision, checks that the disks are mounted, plans and executes concurrently, and then checks the disks again.
func (m *machine) startStep(step plan.Step) {
	if run := m.run(); step != run.Step {
		m.commitStep()
		run.Step = step
	}
	m.activity.began = m.Now
	switch {
	case m.mustCheckEvents() && m.Spec.Outbox:
		// The recipient may recover hours before a failed notification is due to be retried, and would then hear about
		// newer files first. With --outbox, a run does not wait for such notifications, but retries each of them once.
		// See TestEachRunOfAnOutboxTriesItsOpenEvents in package syncactor.
		m.call(TryEvents{m.OpenEvents})
	case m.mustCheckEvents():
		// Wait until the move's earlier notification is delivered. On receiving it, the recipient may clear the whole
		// destination. Any files moved in the meantime would then be lost, because they have not been reported yet and
		// their sources are gone. See TestInboxWaitsForItsOpenEvent in package syncactor.
		m.call(CheckEvents{m.OpenEvents, m.activity.awaited.tryAgain})
	case m.activity.pinned:
		m.call(CheckMounts{m.pass(), m.activity.index})
	default:
		m.call(PinSource{m.pass()})
	}
}

func (m *machine) onSourcePinned(source string) {
	if m.activity.kind != previewActivity {
		m.Work.Source = source
	}
	if repository, err := place.ParseRepoPath(source, "source"); err == nil {
		m.run().Commit = repository.Revision
	}
	m.pin(source)
	m.call(CheckMounts{m.pass(), m.activity.index})
}

// pin pins the source revision for the rest of the run. It does nothing if source is "".
func (m *machine) pin(source string) {
	if source == "" {
		return
	}
	spec := *m.activity.spec
	spec.Template.Source.Place = place.Of(source)
	m.activity.spec = &spec
	m.activity.pinned = true
}

func (m *machine) onMountsChecked(r MountsChecked) {
	run := m.run()
	run.Mounts = r.Mounts
	m.onDisksFound(r.Disks)
	run.AddFolderErrors(r.FolderErrors)
	m.beginPlan()
}

func (m *machine) planAndDispatch() {
	run := m.run()
	if run.isPlanning() {
		m.startPlan()
	}
	// The move may have copied more files than one notification can list, and the recipient may clear the destination
	// after the first notification. If all sources had been removed by then, the remaining files would be lost. So
	// remove only the sources covered by one notification, and then wait for it to be delivered. See
	// TestRecipientClearsTheDestinationOfALargeRun in package syncactor.
	if m.mayNeedSeveralEvents() {
		m.call(FindEventEnd{Run: run.Number, Table: run.Table, After: run.Early.After})
		return
	}
	m.startDispatch()
}

// isPlanning reports whether the run's plan may still grow.
func (r *Run) isPlanning() bool { return !r.Planned && r.Step != plan.StepRemove }

// planning is the state of the planner, which runs concurrently with the activity's calls.
type planning struct {
	// plan identifies the planning attempt in progress, or is 0 if there is none.
	plan int64
	// failures counts the failed attempts since planning last made progress. retryAt is the earliest time for the next
	// attempt, and reason is the explanation shown to the user.
	failures int
	retryAt  time.Time
	reason   string
}

func (m *machine) startPlan() {
	m.plans++
	m.activity.planning.plan = m.plans
	m.activity.planning.retryAt = time.Time{}
	extras := m.extrasFor(m.activity.spec)
	if m.activity.kind == previewActivity && m.Preview.SourceChange != nil {
		extras = m.Preview.SourceChange.Extras
	}
	m.do(StartPlan{
		Pass:    m.pass(),
		Plan:    m.plans,
		Index:   m.activity.index,
		Extras:  extras,
		Apart:   m.Apart,
		Emptied: m.mayHaveMoved(),
		First:   m.LastSuccess.IsZero(),
	})
}

func (m *machine) isPlanning(number int64) bool {
	return m.activity != nil && m.activity.planning.plan == number
}

func (m *machine) onPagePlanned(ev PagePlanned) {
	if !m.isPlanning(ev.Plan) {
		return
	}
	a := m.activity
	run := m.run()
	if ev.Cursor.After != run.Cursor.After {
		a.dirty = true
		a.planning.failures = 0
	}
	a.planning.reason = ""
	if run.DryRun {
		run.Counts.Add(ev.Predicted)
	} else {
		// Update the counts with each page, so that the totals are complete as soon as the plan is.
		run.Counts.Add(ev.Table.Counts())
		run.Counts.Subtract(run.Table.Counts())
	}
	run.Table = ev.Table
	run.Cursor = ev.Cursor
	m.Apart = m.Apart || ev.Apart
	run.AddFolderErrors(ev.FolderErrors)
	run.IndexLost = run.IndexLost || ev.IndexLost
	if ev.IndexLost && !run.DryRun {
		m.Extras = plan.ExtrasUnknown
	}
	m.hurry()
}

// onPlanDelayed is called when the planner is about to retry a failed listing. It records the cause, which is shown
// until planning makes progress. It also counts the failure, so that planning is not restarted once the listing has
// used up its retries.
func (m *machine) onPlanDelayed(ev PlanDelayed) {
	if m.isPlanning(ev.Plan) {
		m.limitRun(m.activity.spec.AfterFailure())
		m.activity.planning.failures++
		m.activity.planning.reason = plan.RetryReason("the listing", ev.Err)
		m.hurry()
	}
}

// onPlanEnded marks the plan as complete or, after a temporary error, schedules a retry from the cursor.
func (m *machine) onPlanEnded(ev PlanEnded) {
	if !m.isPlanning(ev.Plan) {
		return
	}
	a := m.activity
	failures := a.planning.failures + 1
	switch {
	case ev.Err == nil:
		a.planning = planning{}
		m.run().Planned = true
	case !errcode.Retry(ev.Err.Code.Class(), failures, a.spec.Template.Retries), m.isMistypedHost(ev.Err):
		m.fail(ev.Err)
		return
	default:
		m.limitRun(m.activity.spec.AfterFailure())
		backoff := min(errcode.Backoff(failures, m.Random), maxPlanDelay)
		a.planning = planning{
			failures: failures,
			retryAt:  m.Now.Add(max(backoff, ev.Err.RetryAfter)),
			reason:   plan.RetryReason("the listing", ev.Err),
		}
	}
	m.hurry()
}

// isMistypedHost reports whether a listing failed because a bucket's host name could not be resolved and has never
// worked for this sync. It returns false if the sync has a retry period, because the name may resolve only over a VPN.
func (m *machine) isMistypedHost(err *errcode.Error) bool {
	listedNothing := m.Index.Len() == 0 && m.run().Cursor.After == ""
	return err.Reason == errcode.UnknownHost && listedNothing && m.activity.spec.Template.RetryFor == 0
}

// onDispatched is called when all batches of the current step have finished.
func (m *machine) onDispatched() {
	m.activity.dispatcher = nil
	switch {
	case m.activity.kind != abortActivity:
		m.call(ConfirmMounts{m.activity.spec, m.Work.Done})
	case m.removesAfterFailure() && m.run().Counts.Removable > 0:
		// The move's destination filled up after some files were copied. Remove the sources of those complete copies
		// before failing the run, or they would be left behind. See TestFullDestinationFreesTheSourcesOfCompleteCopies
		// in package syncactor.
		m.removeAfterFailure()
	case !m.confirmArrivals():
		m.endAbortedRun()
	}
}

func (m *machine) endAbortedRun() {
	switch run := m.run(); {
	case run.DryRun:
		m.endRun(m.Work.Ending, "", m.Index)
	case run.Planned:
		m.commitStep()
		m.endRun(m.Work.Ending, "", run.Table)
	default:
		// Planning stopped partway, at the cursor. Carry over the remaining paths from the old index, or the sync would
		// lose track of which of those files it manages.
		m.call(CompleteIndex{Run: run.Number, Table: m.Work.Done, Index: m.Index, After: run.Cursor.After})
	}
}

// commitStep replaces the run's table with the step's results. The caller must start another step or finish the run
// while handling the same event. Otherwise, a node that takes over would run the step again on its own output.
func (m *machine) commitStep() {
	if run := m.run(); !run.DryRun {
		run.Table = m.Work.Done
		m.Work.Done = nil
	}
}

// endStep starts the next step or finishes the run.
func (m *machine) endStep() {
	a := m.activity
	pass := m.pass()
	a.next, a.status, a.reason = Next(a.spec, &pass.Run)
	if lack := m.shortfall(a.spec, &pass.Run); lack != "" && a.status == StatusSucceeded && a.reason != reasonRelist {
		a.status = StatusIncomplete
		a.reason = lack
	}
	changesFolders := a.spec.Perms || a.spec.CopiesFolders(&pass.Run.Cursor.Findings)
	switch {
	case a.eventEnd != "":
		if !m.confirmArrivals() {
			m.onArrivalsConfirmed(m.Work.Done)
		}
	case pass.Run.RemovesAfterFailure():
		m.fail(pass.Run.Err)
	case a.next == plan.StepUnblock && pass.Rules().Folders:
		a.due = m.Now.Add(nameCacheTime)
	case a.next == plan.StepStable:
		m.awaitStable()
	case a.next != "":
		m.startStep(a.next)
	case a.kind == previewActivity:
		m.endPreview(a.status, a.reason, nil)
	case pass.Run.DryRun:
		m.endRun(a.status, a.reason, m.Index)
	case !pass.Run.Partial && changesFolders:
		prune := a.spec.Delete != "" && a.status == StatusSucceeded && !a.spec.Submission.Resumed
		m.call(FinishFolders{Pass: pass, Prune: prune, Done: m.Work.Done})
	default:
		m.onFoldersFinished(nil)
	}
}

// onFoldersDelayed records why a folder operation is being retried. The reason is shown until the run finishes.
func (m *machine) onFoldersDelayed(ev FoldersDelayed) {
	if a := m.activity; a != nil && a.calling && !a.ended {
		m.run().Reason = plan.RetryReason("folder removal", ev.Err)
	}
}

func (m *machine) onFoldersFinished(folderErrs []plan.FolderError) {
	run := m.run()
	run.AddFolderErrors(folderErrs)
	if m.retryPolicy().For > 0 && statusOf(run) == StatusIncomplete {
		m.call(FindFailures{Run: run.Number, Table: m.Work.Done, FolderErrors: run.FolderErrors})
		return
	}
	m.confirmAndEnd()
}

func (m *machine) confirmAndEnd() {
	if !m.confirmArrivals() {
		m.endCompleteRun()
	}
}

// endCompleteRun finishes a run that executed all its steps.
func (m *machine) endCompleteRun() {
	run := m.run()
	status := m.activity.status
	// A folder operation or a copy may have failed after Next determined the status.
	if status == StatusSucceeded {
		status = statusOf(run)
	}
	m.commitStep()
	m.endRun(status, m.activity.reason, run.Table)
}

// fail stops the activity after an error that is fatal to the whole run.
func (m *machine) fail(err *errcode.Error) {
	switch m.activity.kind {
	case previewActivity:
		m.endPreview(StatusFailed, "", err)
	case abortActivity:
		m.do(Warn{"progress of an unfinished run was lost", err})
		m.endRun(m.Work.Ending, "", m.Index)
	case runActivity:
		if !m.Last().isUntouched() || !m.awaitReturn(err) { // an abortActivity follows
			m.Work.Ending = StatusFailed
			m.Last().Err = err
		}
		m.persist()
		m.endActivity()
	}
}

func (m *machine) endPreview(status Status, reason string, err *errcode.Error) {
	run := &m.Preview.Run
	run.Status = status
	run.Reason = reason
	run.Err = err
	run.dropFiles()
	run.Finished = m.Now.UTC()
	m.persist()
	m.endActivity()
}

// endRun records the active run's result together with its index. A wrapUpActivity does the remaining cleanup and
// notification.
func (m *machine) endRun(status Status, reason string, index plan.Table) {
	run := m.Last()
	run.Status = status
	cause := cmp.Or(run.Err, m.activity.cause)
	m.repeatAfterOutage(run, cause)
	if reason == reasonRelist {
		m.relist(run)
	}
	m.updateSubmission(run, cause)
	run.Reason = reason
	m.passOnDisks(run)
	run.Finished = m.Now.UTC()
	run.InFlight = 0
	run.dropFiles()
	run.Binding = nil
	run.Current = ""
	m.renewEventSalt(run)
	m.forgetResolvedWarnings(run)
	outdated := m.Work.Outdated && m.Queued
	// A run that delivered no files sends no notification while an earlier one is still pending; see [State.tasks]. Do
	// not set a TaskID for such a run, because it would refer to a task that does not exist.
	withheld := run.Counts.Arrived == 0 && m.followsOpenEvent(run)
	if m.Spec.Task != nil && m.isReported(outdated) && !withheld {
		run.TaskID = m.taskID(run, "task")
		m.openEvents(m.nextEvents(run))
	}
	idle := m.foundNothing(index)
	m.Index = index
	listedAll := run.Planned && run.FolderErrorCount == 0 && run.replacesEarlierResults()
	extrasMarked := m.Spec.Delete != "" || run.Cursor.Findings.Extra == 0 // only --delete marks files
	markedAll := listedAll && extrasMarked
	if markedAll && m.Extras == plan.ExtrasUnknown && !m.SourceChange.BlocksRuns() {
		m.Extras = plan.ExtrasMarked
	}
	if status == StatusSucceeded && !run.DryRun {
		m.shareSuccess()
	}
	m.trimHistory()
	if status == StatusSucceeded && run.isFull() {
		// This run deleted the files left from the previous source, so lift the stricter deletion limit.
		if m.Spec.Delete != "" && !m.SourceChange.BlocksRuns() {
			m.SourceChange = nil
		}
		if !outdated {
			m.LastSuccess = run.Finished
		}
	}
	m.Work = Work{
		EndedBatches: m.Work.batchIDs(),
		Announce:     true,
		QueuedDryRun: m.Work.QueuedDryRun,
		Source:       m.Work.Source,
		Followed:     m.Work.Followed,
		Outdated:     outdated,
		Removing:     m.Work.Removing,
	}
	if idle {
		m.idleRun = run.Number
	} else {
		m.persist()
	}
	m.endActivity()
}

// wrapUp returns the call that reports a finished run and cleans up after it.
func (m *machine) wrapUp() WrapUp {
	run := m.Last()
	call := WrapUp{
		Spec:            new(m.Spec),
		Ended:           m.runEnd(),
		Batches:         slices.Clone(m.Work.EndedBatches),
		Idle:            m.idleRun == run.Number,
		RemoveTransfers: run.isFull() && (run.Status == StatusSucceeded || run.Status == StatusCanceled),
		Through:         run.Number,
		Keep:            []plan.Table{m.Index, run.Table, run.Earlier.Table},
	}
	if m.isReported(m.Work.Outdated) {
		call.Tasks, call.Notices, call.Arrivals = m.tasks(run)
	}
	if run.Status == StatusHeld {
		// Keep this run's stored pages for now, because the run will add to them if its deletions are approved.
		call.Through--
	}
	for i := range m.Past {
		call.Keep = append(call.Keep, m.Past[i].Table)
	}
	for _, other := range m.OtherIndexes {
		call.Keep = append(call.Keep, other.Index)
	}
	if m.Preview != nil {
		call.Keep = append(call.Keep, m.Preview.Run.Table)
	}
	if b := m.QueuedBinding; b != nil && b.Of == "" {
		call.Keep = append(call.Keep, b.Table)
	}
	return call
}

// purge returns the call that removes the sync and cancels any unfinished run.
func (m *machine) purge() Purge {
	call := Purge{Batches: m.Work.batchIDs()}
	if m.Active() != nil {
		end := m.runEnd()
		end.Run.Status = StatusCanceled
		end.Run.Reason = "the sync was removed"
		end.Run.Finished = m.Now.UTC()
		call.Ended = &end
	}
	return call
}

func (m *machine) runEnd() RunEnd {
	t := &m.Spec.Template
	return RunEnd{
		Sync:        m.Spec.Name,
		Source:      t.Source.Redacted(),
		Destination: t.Destination.Redacted(),
		Archive:     m.Spec.ArchiveDir,
		Run:         *m.Last(),
	}
}

// awaitStable waits before starting StepStable. The start time is persisted, so that a node that takes over does not
// restart the wait.
func (m *machine) awaitStable() {
	run := m.run()
	// If the stored time came from a node whose clock was ahead, it would lengthen the wait by the clock skew. See
	// TestSlowerClockDoesNotLengthenTheWaitForStableFiles.
	run.StableAt = clock.Earliest(run.StableAt, m.Now.UTC().Add(m.activity.spec.Stability().Period))
	run.Reason = fmt.Sprintf("waiting until %s for %s to stop changing",
		run.StableAt.Format(time.RFC3339), plan.CountedFiles(run.Counts.Changing()))
	m.activity.due = run.StableAt
	m.persist()
}
