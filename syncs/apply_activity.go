package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// activityKind identifies a long-running operation.
type activityKind int

const (
	noActivity activityKind = iota
	runActivity
	// abortActivity shuts down a canceled or failed run.
	abortActivity
	// pauseActivity pauses a run's batches while the run waits for the user.
	pauseActivity
	// wrapUpActivity sends the notifications for a finished run and cleans up after it.
	wrapUpActivity
	removeActivity
	// previewActivity performs a dry run requested by the user.
	previewActivity
	// sourceActivity performs the next step of switching the sync to a new source.
	sourceActivity
)

// activity is the long-running operation that a sync is currently performing, as a sequence of asynchronous calls. It
// is not persisted, so it always starts from the stored state and may be stopped between any two calls.
type activity struct {
	kind activityKind
	// calling is true while a call is in flight. ended is true once the activity has been stopped. A stopped activity
	// is kept until its call returns, so that the call cannot overlap with those of the next activity.
	calling, ended bool
	// due is the time at which to continue if no call is in flight.
	due time.Time

	// The remaining fields are used only by activities that execute a run.

	// number is the run number.
	number int64
	// spec is a copy of the settings from the start of the activity. It is replaced, never modified.
	spec   *plan.Spec
	pinned bool
	// index holds the results of earlier runs, which this run compares files against.
	index plan.Table
	// began is the step's start time and saved is the time of the last checkpoint. dirty is true if there is unsaved
	// progress.
	began, saved time.Time
	dirty        bool
	planning     planning
	headway      headway
	// hadBatches is true once the activity has assigned any files to a batch.
	hadBatches bool
	// dispatcher distributes the current step's work to batches. It is nil at all other times.
	dispatcher *dispatcher
	// next is the step to start when the due time is reached.
	next plan.Step
	// awaited tracks the run's wait for a notification to be delivered. It is zero if the run is not waiting.
	awaited eventWait
	// triedEvents is true once a run with --outbox has retried its undelivered notifications.
	triedEvents bool
	// eventEnd is the last path that fits in the next notification, or "" if the run need not stop early. The run
	// pauses after that path to send the notification.
	eventEnd string
	// status and reason hold the run's outcome from the time it is decided until the run has finished creating,
	// updating and removing folders.
	status Status
	reason string
	// cause is set if files or folders failed with an error that --retry-for should retry.
	cause *errcode.Error
}

// wanted returns the activity that should be running in the current state.
func (s *Sync) wanted() activityKind {
	active := s.Active() != nil
	switch {
	case s.Work.Removing && !s.mayHaveUnannouncedFiles():
		return removeActivity
	case s.Work.Announce:
		return wrapUpActivity
	case active && s.Work.Ending != "":
		return abortActivity
	case s.SourceChange.BlocksRuns():
		return sourceActivity
	case active && s.waits() && !s.batchesPaused:
		return pauseActivity
	case s.Previewing():
		return previewActivity
	case active && !s.waits() && !s.silenceHoldsRun && s.nextAttempt.IsZero():
		return runActivity
	}
	return noActivity
}

// advanceActivity starts, continues or stops the activity. It reports whether anything changed.
func (m *machine) advanceActivity() bool {
	a := m.activity
	wanted := m.wanted()
	switch {
	case a == nil && wanted == noActivity:
		return false
	case a == nil:
		m.startActivity(wanted)
	case a.ended:
		return false
	case a.kind != wanted, a.kind == previewActivity && a.number != m.Preview.Run.Number:
		m.endActivity()
	case m.reached(a.planning.retryAt):
		m.startPlan()
	case !m.reached(a.due):
		return false
	case a.dispatcher != nil:
		m.startRound()
	default:
		m.startStep(a.next)
	}
	return true
}

func (m *machine) startActivity(kind activityKind) {
	m.activity = &activity{kind: kind, saved: m.Now}
	m.batchesPaused = m.batchesPaused && kind == previewActivity
	switch kind {
	case runActivity, abortActivity:
		m.takeRun()
		m.continueRun()
	case previewActivity:
		m.startPreview()
	case pauseActivity:
		m.call(PauseBatches{m.Work.batchIDs()})
	case wrapUpActivity:
		m.startWrapUp()
	case sourceActivity:
		m.changeSource()
	case removeActivity:
		m.call(m.purge())
	}
}

func (m *machine) endActivity() {
	m.do(EndActivity{})
	if m.activity.calling {
		m.activity = &activity{calling: true, ended: true}
	} else {
		m.activity = nil
	}
}

func (m *machine) call(c Call) {
	m.activity.calling = true
	m.activity.due = time.Time{}
	m.do(c)
}

// onResult continues the activity with the result of a call.
func (m *machine) onResult(result Result) {
	a := m.activity
	if a == nil || !a.calling {
		return
	}
	a.calling = false
	if a.ended {
		m.activity = nil
		return
	}
	switch r := result.(type) {
	case CallEnded:
		m.onCallEnded()
	case CallFailed:
		m.fail(r.Err)
	case SourcePinned:
		m.onSourcePinned(r.Source)
	case MountsChecked:
		if m.followRemotes(r.Remotes) {
			m.onMountsChecked(r)
		}
	case BatchesPolled:
		m.onBatchesPolled(r.Reports)
	case RefsRead:
		m.onRefsRead(r.Refs)
	case PagePrepared:
		a.dispatcher.prepared = &r.Ref
		m.fill()
	case PagesAppended:
		m.onPagesAppended(r.Table)
	case MountsConfirmed:
		if m.followRemotes(r.Remotes) {
			m.endStep()
		}
	case FoldersRenamed:
		m.onFoldersRenamed(r)
	case FoldersFinished:
		m.run().Cursor.Findings.DroppedFolders = r.Dropped
		m.onFoldersFinished(r.FolderErrors)
	case FailuresFound:
		m.onFailuresFound(r.Failures)
	case EventsChecked:
		m.onEventsChecked(r)
	case EventsTried:
		m.onEventsTried(r.Ended)
	case EventEndFound:
		m.onEventEndFound(r.Last)
	case ArrivalsConfirmed:
		m.onArrivalsConfirmed(r.Table)
	case Announced:
		m.onAnnounced(r.Events)
	case PreviewCopied:
		m.onPreviewCopied(r.Table)
	case ReportCompacted:
		m.onReportCompacted(r.Table)
	case IndexCompleted:
		m.commitStep()
		m.endRun(m.Work.Ending, "", r.Index)
	case IndexRewritten:
		m.onIndexRewritten(r)
	}
}

func (m *machine) onCallEnded() {
	switch m.activity.kind {
	case previewActivity:
		m.onPreviewsRemoved()
		return
	case removeActivity:
		// Keep m.activity set while the sync's record is being deleted. This prevents another activity from starting in
		// the meantime.
		m.do(EndActivity{})
		m.do(Forget{})
		return
	case pauseActivity:
		m.batchesPaused = true
	case sourceActivity:
		// Modify a copy, because a run's settings may point to the same value.
		change := *m.SourceChange
		change.Predecessor = ""
		m.SourceChange = &change
	case wrapUpActivity:
		run := m.Last()
		m.Work.Announce = false
		m.Work.EndedBatches = nil
		m.do(ReportEnd{DryRun: run.DryRun, Relisted: run.isRelisted(), Status: run.Status, Removed: run.Counts.Removed})
	}
	m.persist()
	m.endActivity()
}

// changeSource rewrites the index for a new source. Once the new index is persisted, a second call removes the sync
// that this one replaces.
func (m *machine) changeSource() {
	if !m.SourceChange.Pending {
		m.call(RemovePredecessor{m.SourceChange.Predecessor})
		return
	}
	rewrite := m.rewriteIndex(m.SourceChange)
	// Unfinished transfers hold partial data from the old source, so they must not be resumed from the new one.
	rewrite.RemoveTransfers = true
	m.call(rewrite)
}

func (m *machine) rewriteIndex(change *plan.SourceChange) RewriteIndex {
	rewrite := RewriteIndex{Index: m.Index, Of: m.Name, Created: m.Created}
	if change.Predecessor != "" {
		rewrite = RewriteIndex{Index: change.Index, Of: change.Predecessor, Created: change.Created}
	}
	rewrite.Trust = change.Trust(&m.Spec)
	return rewrite
}

func (m *machine) onIndexRewritten(r IndexRewritten) {
	if m.activity.kind == previewActivity {
		m.planPreview(r.Index, m.Preview.SourceChange.Applied(&m.Preview.Spec, r.Files))
		return
	}
	m.Index = r.Index
	m.OtherIndexes = nil // they hold file versions from the old source
	m.Apart = false
	m.SourceChange = m.SourceChange.Applied(&m.Spec, r.Files)
	m.persist()
	m.endActivity()
}

// startPreview begins a dry run. It first removes the stored plans of the dry runs made since the last real run.
func (m *machine) startPreview() {
	m.activity.number = m.Preview.Run.Number
	remove := RemovePreviews{Before: m.activity.number}
	if last := m.Last(); last != nil {
		remove.After = last.Number
	}
	m.call(remove)
}

func (m *machine) onPreviewsRemoved() {
	change := m.Preview.SourceChange
	if change == nil {
		m.planPreview(m.Index, m.SourceChange)
		return
	}
	rewrite := m.rewriteIndex(change)
	rewrite.Run = m.activity.number
	m.call(rewrite)
}

// planPreview executes a dry run like a regular run, but with its own settings and index.
func (m *machine) planPreview(index plan.Table, change *plan.SourceChange) {
	spec := m.Preview.Spec
	spec.DryRun = true
	m.Preview.Run.restrict(&spec)
	spec.MaxDelete.SourceChange = change
	m.activity.spec = &spec
	m.activity.index = index
	m.startStep(m.run().Step)
}
