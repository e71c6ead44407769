package syncs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const (
	// maxPlanDelay is the longest wait before a listing is retried.
	maxPlanDelay = 5 * time.Second
	// nameCacheTime is how long a FUSE or SMB mount, here or behind a server, may still report a
	// deleted file under another spelling.
	nameCacheTime = 1200 * time.Millisecond
)

// startQueued begins the queued run if nothing blocks it, and reports whether it did.
func (m *machine) startQueued() bool {
	if !m.Queued || m.waits() || m.Active() != nil || m.activity != nil || m.wanted() != noActivity {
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
		// A preview is dropped only when the second run after it starts. The first run may have been queued
		// behind the preview, and starts before the caller of the preview has read its report.
		if m.Preview != nil && m.Preview.Run.Number < last.Number {
			m.Preview = nil
		}
		if m.Work.Followed && !last.DryRun && !run.DryRun {
			run.Earlier = EarlierRun{Number: last.Number, Counts: last.Counts, Table: last.Table, RenamedFolders: last.RenamedFolders}
			// The last run has created no task, so the counts of the run before it have not been reported
			// either.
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

// mountsOf returns the disks that held the folders when the sync was requested. After a crash, the first run may start
// without them. If it did not pass them on, a repeated command, which replaces the settings, would fill the mount point.
func mountsOf(s *plan.Spec) (points []string) {
	for _, point := range []string{s.Template.SourceMount, s.Template.DestinationMount} {
		if point != "" && !slices.Contains(points, point) {
			points = append(points, point)
		}
	}
	return points
}

// takeRun gives the activity the active run.
func (m *machine) takeRun() {
	spec := m.Spec
	spec.MaxDelete.SourceChange = m.SourceChange
	spec.Binding = m.Last().Binding
	spec.Submission = m.runSubmission()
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

// continueRun continues the active run from its recorded state.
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

// startStep begins or resumes a step. A step waits for open events, pins the source, checks the disks,
// executes the pages while it plans them, and checks the disks again.
func (m *machine) startStep(step plan.Step) {
	if run := m.run(); step != run.Step {
		m.commitStep()
		run.Step = step
	}
	m.activity.began = m.Now
	switch {
	case m.mustCheckEvents() && m.Spec.Outbox:
		// The recipient may be back hours before the next attempt of a failed event is due, and would learn of
		// newer files first. An outbox does not wait for the event, but each run tries it once.
		// TestEachRunOfAnOutboxTriesItsOpenEvents in package syncactor shows this.
		m.call(TryEvents{m.OpenEvents})
	case m.mustCheckEvents():
		// An event of this move has not been delivered yet, and its recipient may clear the whole destination
		// when it gets the event. Files that the run moved in the meantime would be cleared before any event
		// names them, and their sources would be gone. The step waits for the event.
		// TestInboxWaitsForItsOpenEvent in package syncactor shows this.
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

// pin fixes the revision of the source for the rest of the run, unless source is "".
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
	// A move has copied more files than one event can name, and the recipient may clear the destination after
	// the first event. If all sources had been removed by then, the files of the later events would be lost.
	// The step removes only the sources of one event, and then waits for that event.
	// TestRecipientClearsTheDestinationOfALargeRun in package syncactor shows this.
	if m.mayNeedSeveralEvents() {
		m.call(FindEventEnd{Run: run.Number, Table: run.Table, After: run.Early.After})
		return
	}
	m.startDispatch()
}

// isPlanning reports whether the table of the run may grow.
func (r *Run) isPlanning() bool { return !r.Planned && r.Step != plan.StepRemove }

// planning is the state of the planner, which works beside the calls of the activity.
type planning struct {
	// plan is the number of the plan in progress, 0 for none.
	plan int64
	// failures counts the attempts that have failed since the cursor last moved. The next one begins
	// with the first round after retryAt, and reason tells the user.
	failures int
	retryAt  time.Time
	reason   string
}

func (m *machine) startPlan() {
	m.plans++
	m.activity.planning.plan = m.plans
	m.activity.planning.retryAt = time.Time{}
	m.do(StartPlan{
		Pass:    m.pass(),
		Plan:    m.plans,
		Index:   m.activity.index,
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
		// The counts grow with each page, so that the totals are complete as soon as the plan is.
		run.Counts.Add(ev.Table.Counts())
		run.Counts.Subtract(run.Table.Counts())
	}
	run.Table = ev.Table
	run.Cursor = ev.Cursor
	m.Apart = m.Apart || ev.Apart
	run.AddFolderErrors(ev.FolderErrors)
	run.IndexLost = run.IndexLost || ev.IndexLost
	run.DestinationMoved = m.activity.spec.MaxDelete.SourceChange.MovesDestination()
	m.hurry()
}

// onPlanDelayed shows the reason for a wait until the next page is planned. The failure counts, so that a plan
// whose listing has used up the retries does not begin again.
func (m *machine) onPlanDelayed(ev PlanDelayed) {
	if m.isPlanning(ev.Plan) {
		m.limitRun(m.activity.spec.AfterFailure())
		m.activity.planning.failures++
		m.activity.planning.reason = plan.RetryReason("the listing", ev.Err)
		m.hurry()
	}
}

// onPlanEnded completes the plan, or after a temporary error resumes it at the cursor.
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

// isMistypedHost reports whether a listing has failed because of a bucket's host name that has never worked for this sync.
// A sync with a retry period still waits, because the name may belong to a VPN.
func (m *machine) isMistypedHost(err *errcode.Error) bool {
	listedNothing := m.Index.Len() == 0 && m.run().Cursor.After == ""
	return err.Reason == errcode.UnknownHost && listedNothing && m.activity.spec.Template.RetryFor == 0
}

// onDispatched is called when all pages of the step have their results.
func (m *machine) onDispatched() {
	m.activity.dispatcher = nil
	switch {
	case m.activity.kind != abortActivity:
		m.call(ConfirmMounts{m.activity.spec, m.Work.Done})
	case m.removesAfterFailure() && m.run().Counts.Removable > 0:
		// The destination of a move has become full after some files were copied. If the failed run ended
		// here, the sources of those files would stay, although their copies are complete. The run removes
		// them first, and then fails. TestFullDestinationFreesTheSourcesOfCompleteCopies in package syncactor
		// shows this.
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
		// The run has planned only the paths up to its cursor. The new index takes the other paths from the
		// old one, or else the sync would forget which of those files are its own.
		m.call(CompleteIndex{Run: run.Number, Table: m.Work.Done, Index: m.Index, After: run.Cursor.After})
	}
}

// commitStep replaces the table of the run with the results of its step. The same event must begin
// another step or end the run, or else the next owner would repeat the step on its own results.
func (m *machine) commitStep() {
	if run := m.run(); !run.DryRun {
		run.Table = m.Work.Done
		m.Work.Done = nil
	}
}

// endStep begins the next step, or ends the run.
func (m *machine) endStep() {
	a := m.activity
	pass := m.pass()
	a.next, a.status, a.reason = Next(a.spec, &pass.Run)
	if lack := m.shortfall(a.spec, &pass.Run); lack != "" && a.status == StatusSucceeded {
		a.status = StatusIncomplete
		a.reason = lack
	}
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
	case !pass.Run.Partial && a.spec.ChangesFolders():
		prune := a.spec.Delete == plan.DeleteAll && a.status == StatusSucceeded && !a.spec.Submission.Resumed
		m.call(FinishFolders{Pass: pass, Prune: prune, Done: m.Work.Done})
	default:
		m.onFoldersFinished(nil)
	}
}

// onFoldersDelayed shows the reason for a wait until the run ends.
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

// endCompleteRun ends a run that has executed all its steps.
func (m *machine) endCompleteRun() {
	run := m.run()
	status := m.activity.status
	// A folder or a copy may have failed after Next chose the status.
	if status == StatusSucceeded {
		status = statusOf(run)
	}
	m.commitStep()
	m.endRun(status, m.activity.reason, run.Table)
}

// fail ends the activity after an error that affects its whole run.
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

// endRun records the end of the active run together with its index, and leaves the rest to a
// wrapUpActivity.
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
	// A run without arrivals creates no event while an earlier event is undelivered; [State.tasks] has the
	// reason. Such a run must not get a TaskID, because users would look for a task that does not exist.
	withheld := run.Counts.Arrived == 0 && m.followsOpenEvent(run)
	if m.Spec.Task != nil && m.isReported(outdated) && !withheld {
		run.TaskID = m.taskID(run, "task")
		m.openEvents(m.nextEvents(run))
	}
	idle := m.foundNothing(index)
	m.Index = index
	if status == StatusSucceeded && !run.DryRun {
		m.shareSuccess()
	}
	m.trimHistory()
	if status == StatusSucceeded && !run.DryRun && !run.Partial {
		// This run has deleted what was left of the earlier source, so the stricter limit on deletions ends.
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

// wrapUp returns the call that follows the end of a run.
func (m *machine) wrapUp() WrapUp {
	run := m.Last()
	call := WrapUp{
		Spec:            new(m.Spec),
		Ended:           m.runEnd(),
		Batches:         slices.Clone(m.Work.EndedBatches),
		Idle:            m.idleRun == run.Number,
		RemoveTransfers: !run.DryRun && !run.Partial && (run.Status == StatusSucceeded || run.Status == StatusCanceled),
		Through:         run.Number,
		Keep:            []plan.Table{m.Index, run.Table, run.Earlier.Table},
	}
	if m.isReported(m.Work.Outdated) {
		call.Tasks, call.Notices, call.Arrivals = m.tasks(run)
	}
	if run.Status == StatusHeld {
		// The pages of this run are not cleaned up yet, because the run writes more of them if it is approved.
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

// purge returns the call that removes the sync, which cancels an unfinished run.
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

// awaitStable delays the step StepStable. Its time is recorded, so that the next owner does not wait again.
func (m *machine) awaitStable() {
	run := m.run()
	// If the clock of the previous owner was an hour ahead of this one, the recorded time would make the run
	// wait an hour longer. TestSlowerClockDoesNotLengthenTheWaitForStableFiles shows this.
	run.StableAt = earliest(run.StableAt, m.Now.UTC().Add(m.activity.spec.StableFor))
	run.Reason = fmt.Sprintf("waiting until %s for %s to stop changing",
		run.StableAt.Format(time.RFC3339), plan.CountedFiles(run.Counts.Changing()))
	m.activity.due = run.StableAt
	m.persist()
}
