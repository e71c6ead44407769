package syncs

import "time"

// jobKind is a kind of work that takes time.
type jobKind int

const (
	noJob jobKind = iota
	runJob
	// abortJob ends a run that was canceled or has failed.
	abortJob
	// parkJob pauses the batches of a run that waits for a user.
	parkJob
	// wrapUpJob creates the tasks of an ended run, and removes the run's leftovers.
	wrapUpJob
	removeJob
	// previewJob plans a dry run on request.
	previewJob
	// sourceJob does the next step of a change of the source.
	sourceJob
)

// job is the work in progress: a sequence of calls. It is not recorded, so a job begins with the
// recorded state, and may end between any two calls.
type job struct {
	kind jobKind
	// calling means that a call has no result yet. A job that has ended stays until that result
	// arrives, so that its call cannot overtake those of the next job.
	calling, ended bool
	// due is when a job without a call continues.
	due time.Time

	// The other fields are for jobs that execute a run.

	// number is the number of the run.
	number int64
	// spec has the settings as they were when the job began. It is replaced and never modified.
	spec   *Spec
	pinned bool
	// index is the index that the run is compared with.
	index Table
	// began is when the step began, and saved is when its progress was last recorded. dirty means
	// that there has been progress since then.
	began, saved time.Time
	dirty        bool
	planning     planning
	// hadBatches means that a page has had work.
	hadBatches bool
	// dealer is nil before and after the pages of the step are executed.
	dealer *dealer
	// next is the step that begins at due.
	next Step
	// awaitedSince is when the job began to wait for an event; zero while it does not wait.
	awaitedSince time.Time
	// eventEnd is the path after which the dealer stops for an early event; "" for none.
	eventEnd string
	// status and reason are the outcome of the run while its folders are finished.
	status Status
	reason string
}

// wanted returns the job that the state calls for.
func (s *Sync) wanted() jobKind {
	active := s.Active() != nil
	switch {
	case s.Work.Removing && !s.owesEvents():
		return removeJob
	case s.Work.Announce:
		return wrapUpJob
	case active && s.Work.Ending != "":
		return abortJob
	case s.SourceChange.Settling():
		return sourceJob
	case active && s.waits() && !s.parked:
		return parkJob
	case s.Previewing():
		return previewJob
	case active && !s.waits():
		return runJob
	}
	return noJob
}

// advanceJob starts, continues or ends the job, and reports whether it did.
func (m *machine) advanceJob() bool {
	j := m.job
	wanted := m.wanted()
	switch {
	case j == nil && wanted == noJob:
		return false
	case j == nil:
		m.startJob(wanted)
	case j.ended:
		return false
	case j.kind != wanted, j.kind == previewJob && j.number != m.Preview.Run.Number:
		m.endJob()
	case m.reached(j.planning.retryAt):
		m.startPlan()
	case !m.reached(j.due):
		return false
	case j.dealer != nil:
		m.startRound()
	default:
		m.startStep(j.next)
	}
	return true
}

func (m *machine) startJob(kind jobKind) {
	m.job = &job{kind: kind, saved: m.Now}
	m.parked = m.parked && kind == previewJob
	switch kind {
	case runJob, abortJob:
		m.takeRun()
		m.continueRun()
	case previewJob:
		m.startPreview()
	case parkJob:
		m.call(PauseBatches{m.Work.batchIDs()})
	case wrapUpJob:
		m.call(m.wrapUp())
	case sourceJob:
		m.changeSource()
	case removeJob:
		m.call(m.purge())
	}
}

func (m *machine) endJob() {
	m.do(EndJob{})
	if m.job.calling {
		m.job = &job{calling: true, ended: true}
	} else {
		m.job = nil
	}
}

func (m *machine) call(c Call) {
	m.job.calling = true
	m.job.due = time.Time{}
	m.do(c)
}

// onResult continues the job after a call.
func (m *machine) onResult(result Result) {
	j := m.job
	if j == nil || !j.calling {
		return
	}
	j.calling = false
	if j.ended {
		m.job = nil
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
	case PageRearmed:
		j.dealer.rearmed = &r.Ref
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
		m.run().Cursor.Findings.SourceMayHide = r.SourceMayHide
		m.onFoldersFinished(r.Gaps)
	case EventsChecked:
		m.onEventsChecked(r)
	case EventEndFound:
		m.onEventEndFound(r.Last)
	case ArrivalsConfirmed:
		m.onArrivalsConfirmed(r.Table)
	case Announced:
		m.onAnnounced(r.Events)
	case PreviewCopied:
		m.onPreviewCopied(r.Table)
	case IndexCompleted:
		m.commitStep()
		m.endRun(m.Work.Ending, "", r.Index)
	case IndexRewritten:
		m.onIndexRewritten(r)
	}
}

func (m *machine) onCallEnded() {
	switch m.job.kind {
	case previewJob:
		m.onPreviewsRemoved()
		return
	case removeJob: // the job stays, so that nothing starts before the record is gone
		m.do(EndJob{})
		m.do(Forget{})
		return
	case parkJob:
		m.parked = true
	case sourceJob:
		change := *m.SourceChange // the settings of a run may share it
		change.Predecessor = ""
		m.SourceChange = &change
	case wrapUpJob:
		run := m.Last()
		m.Work.Announce = false
		m.Work.Spent = nil
		m.do(ReportEnd{DryRun: run.DryRun, Status: run.Status, Removed: run.Counts.Removed})
	}
	m.persist()
	m.endJob()
}

// changeSource rewrites the index. When that has been recorded, the next job removes the predecessor.
func (m *machine) changeSource() {
	if !m.SourceChange.Pending {
		m.call(RemovePredecessor{m.SourceChange.Predecessor})
		return
	}
	rewrite := m.rewriteIndex(m.SourceChange)
	rewrite.RemoveTransfers = true // they have parts of the other source's files
	m.call(rewrite)
}

func (m *machine) rewriteIndex(change *SourceChange) RewriteIndex {
	rewrite := RewriteIndex{Index: m.Index, Of: m.Name, Created: m.Created}
	if change.Predecessor != "" {
		rewrite = RewriteIndex{Index: change.Index, Of: change.Predecessor, Created: change.Created}
	}
	rewrite.Trust = change.Trust(&m.Spec)
	return rewrite
}

func (m *machine) onIndexRewritten(r IndexRewritten) {
	if m.job.kind == previewJob {
		m.planPreview(r.Index, m.Preview.SourceChange.Applied(&m.Preview.Spec, r.Files))
		return
	}
	m.Index = r.Index
	m.Apart = false
	m.SourceChange = m.SourceChange.Applied(&m.Spec, r.Files)
	m.persist()
	m.endJob()
}

// startPreview removes the pages of earlier previews, which follow those of the last run.
func (m *machine) startPreview() {
	m.job.number = m.Preview.Run.Number
	remove := RemovePreviews{Before: m.job.number}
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
	rewrite.Run = m.job.number
	m.call(rewrite)
}

// planPreview executes the preview like a run, with its own settings and index.
func (m *machine) planPreview(index Table, change *SourceChange) {
	spec := m.Preview.Spec
	spec.DryRun = true
	m.Preview.Run.restrict(&spec)
	spec.MaxDelete.SourceChange = change
	m.job.spec = &spec
	m.job.index = index
	m.startStep(m.run().Step)
}
