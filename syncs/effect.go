package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// Effect is an output of [Apply]: an action that the caller must execute, in order. Effects after a
// Persist wait until the record is written, and are dropped if another owner has written it. An
// effect shares no mutable data with the sync. After a crash, any effect may occur again.
type Effect interface{ effect() }

// Effects other than calls.
type (
	// Persist writes the record.
	Persist struct{}
	// Forget deletes the record. Answered by Forgotten.
	Forget struct{}
	// Wake requests a Tick at a time, in place of an earlier request. The zero time means never.
	Wake struct{ At time.Time }
	// EndActivity interrupts the planner and the call in progress. The call must still be answered,
	// with any result.
	EndActivity struct{}
	// StartPlan plans a run from its cursor. Answered by PagePlanned for each page, by
	// PlanDelayed for each wait, and by PlanEnded.
	StartPlan struct {
		Pass
		Plan  int64
		Index plan.Table
		// Apart is [State.Apart]. Emptied means that earlier runs may have moved all files of the source.
		Apart, Emptied bool
		// First means that no run has succeeded yet, not counting dry runs.
		First bool
	}
	// DeleteBatches deletes batches in the background. Answered by BatchesDeleted.
	DeleteBatches struct{ IDs []string }
	// ReportHealth reports the health of the sync, nil if there is nothing to monitor.
	ReportHealth struct{ Health *Health }
	// ReportEnd reports that a run has ended and its tasks exist.
	ReportEnd struct {
		DryRun bool
		// Relisted means that a second run lists the source again, and reports the result for both.
		Relisted bool
		Status   Status
		// Removed is the number of sources that the run has removed or archived.
		Removed int64
	}
	// ReportSilence creates the tasks that report a silence, beside any call. Answered by SilenceReported.
	ReportSilence struct {
		// From is when the sync has become silent.
		From          time.Time
		Notifications []task.State
		// Event may be nil. It is omitted if one of the events in Unless is still open.
		Event  *task.State
		Unless []EventSeries
	}
	// Warn logs a problem.
	Warn struct {
		Problem string
		Err     *errcode.Error
	}
)

// Pass describes the step of a run that an effect belongs to.
type Pass struct {
	// Spec has the source at its pinned revision.
	Spec *plan.Spec
	Run  Run
	// Began is when this owner began the step.
	Began time.Time
}

// Rules returns the rules of the run.
func (p *Pass) Rules() *plan.Rules {
	rules := p.Spec.Rules(p.Run.Number, p.Run.Started)
	rules.Now = func() time.Time { return p.Began }
	rules.Partial = p.Run.Partial
	// A dry run does not wait for stable files. It shows what a run would do after that wait.
	if p.Run.DryRun {
		rules.StableFor = 0
	}
	return rules
}

// Call is an effect that is answered by exactly one [Result], which is CallFailed if it cannot be
// executed. A sync has one call at a time.
type Call interface {
	Effect
	call()
}

// The calls of a run.
type (
	// PinSource finds the present revision of the source. Answered by SourcePinned.
	PinSource struct{ Pass }
	// CheckMounts checks that the disks of earlier runs are mounted, and reads the remotes. Answered by
	// MountsChecked.
	CheckMounts struct {
		Pass
		Index plan.Table
	}
	// ConfirmMounts fails if a disk was unmounted since CheckMounts, or if the destination folder was
	// replaced by one without the copies in Done. It reads the remotes again. Answered by MountsConfirmed.
	ConfirmMounts struct {
		Spec *plan.Spec
		Done plan.Table
	}
	// PollBatches sends one request to each batch. Answered by BatchesPolled.
	PollBatches struct {
		Pass
		Requests []BatchRequest
	}
	// ReadRefs reads up to Limit references of a table after a path. Answered by RefsRead.
	ReadRefs struct {
		Table plan.Table
		After string
		Limit int
	}
	// PreparePage applies [plan.Rules.PrepareStep] or a [plan.Release] to a page. Answered by PagePrepared.
	PreparePage struct {
		Pass
		Ref   plan.PageRef
		Index plan.Table
	}
	// AppendPages extends a table of a run. Answered by PagesAppended.
	AppendPages struct {
		Run   int64
		Table plan.Table
		Refs  []plan.PageRef
	}
	// RenameFolders renames the folders in Run.Renaming, and finds the next ones. Answered by FoldersRenamed.
	RenameFolders struct{ Pass }
	// FinishFolders creates the empty folders of the destination, and sets the modes of its folders.
	// Prune allows it to remove the empty folders that the source lacks. Answered by FoldersFinished.
	FinishFolders struct {
		Pass
		Prune bool
		// Done has the results of the run, which show the folders that a move has emptied.
		Done plan.Table
	}
	// CheckEvents finds an event that is still open. It first asks for an extra attempt at the event TryAgain, unless
	// that is "". Answered by EventsChecked.
	CheckEvents struct {
		Events   []EventSeries
		TryAgain string
	}
	// TryEvents asks for an extra attempt at each event whose delivery has failed. Answered by EventsTried.
	TryEvents struct{ Events []EventSeries }
	// FindFailures summarizes what has failed in a run. Answered by FailuresFound.
	FindFailures struct {
		Run          int64
		Table        plan.Table
		FolderErrors []plan.FolderError
	}
	// FindEventEnd applies [plan.EventEnd] to the pages of a run after a path. Answered by EventEndFound.
	FindEventEnd struct {
		Run   int64
		Table plan.Table
		After string
	}
	// ConfirmArrivals looks at the copies of the arrivals in a table, and applies [plan.Confirmation.Decide].
	// Unmounted means that the run has lost the disk of the destination. Answered by ArrivalsConfirmed.
	ConfirmArrivals struct {
		Pass
		Table        plan.Table
		Confirmation plan.Confirmation
		Unmounted    bool
	}
	// Announce creates events before the end of a run. Answered by Announced.
	Announce struct {
		Arrivals *Announcement
		Table    plan.Table
	}
	// CopyPreview stores the entries of a preview that show a loss as pages of a run. Answered by PreviewCopied.
	CopyPreview struct {
		Run  int64
		From plan.Binding
	}
	// CompactReport stores the changes of a past run as pages of a run, as far as they can be read. Answered by
	// ReportCompacted, and never by CallFailed.
	CompactReport struct {
		Run  int64
		Past Run
	}
	// CompleteIndex extends a table of a run by the entries of an index after a path. Answered by
	// IndexCompleted.
	CompleteIndex struct {
		Run          int64
		Table, Index plan.Table
		After        string
	}
	// RewriteIndex applies [plan.Trust.Apply] to the index of the sync with the name Of and the given
	// time of creation, and stores the result as pages of a run. Answered by IndexRewritten.
	RewriteIndex struct {
		Run     int64
		Index   plan.Table
		Of      string
		Created time.Time
		Trust   plan.Trust
		// RemoveTransfers first removes the transfers of the sync.
		RemoveTransfers bool
	}
)

// Calls that do what they can, and are answered by CallEnded.
type (
	// PauseBatches pauses batches.
	PauseBatches struct{ IDs []string }
	// RemovePreviews removes the pages of the runs between two numbers.
	RemovePreviews struct{ After, Before int64 }
	// RemovePredecessor deletes the sync whose index was taken over.
	RemovePredecessor struct{ Name string }
	// WrapUp logs an ended run, creates its tasks, and removes what the run no longer needs.
	WrapUp struct {
		Spec            *plan.Spec
		Ended           RunEnd
		Batches         []string
		RemoveTransfers bool
		Tasks           []task.State
		// Notices is nil if the run is not reported.
		Notices *Notices
		// Arrivals makes the events of a move; nil for none.
		Arrivals *Announcement
		// Idle means that the run has left nothing to remove.
		Idle bool
		// The pages of the runs up to Through are removed, except for those in Keep.
		Through int64
		Keep    []plan.Table
	}
	// Purge removes the batches, the transfers and the pages of the sync.
	Purge struct {
		Batches []string
		// Ended is the run that ends with the sync, or nil.
		Ended *RunEnd
	}
)

// RunEnd describes an ended run for logs and traces. It has no secrets.
type RunEnd struct {
	// Sync is the qualified name of the sync.
	Sync string
	// Archive is "" without an archive folder.
	Source, Destination, Archive string
	Run                          Run
}

// BatchRequest is a request to a batch.
type BatchRequest struct {
	ID string
	Op BatchOp
	// Plan is the page that the batch executes.
	Plan plan.PageRef
}

// BatchOp is the operation of a BatchRequest.
type BatchOp uint8

// The operations. Each returns the status of the batch.
const (
	GetBatch BatchOp = iota
	// CreateBatch creates the batch, or resumes it.
	CreateBatch
	CancelBatch
)

func (Persist) effect()           {}
func (Forget) effect()            {}
func (Wake) effect()              {}
func (EndActivity) effect()       {}
func (StartPlan) effect()         {}
func (DeleteBatches) effect()     {}
func (ReportHealth) effect()      {}
func (ReportEnd) effect()         {}
func (ReportSilence) effect()     {}
func (Warn) effect()              {}
func (PinSource) effect()         {}
func (CheckMounts) effect()       {}
func (ConfirmMounts) effect()     {}
func (PollBatches) effect()       {}
func (ReadRefs) effect()          {}
func (PreparePage) effect()       {}
func (AppendPages) effect()       {}
func (RenameFolders) effect()     {}
func (FinishFolders) effect()     {}
func (FindFailures) effect()      {}
func (TryEvents) effect()         {}
func (CheckEvents) effect()       {}
func (FindEventEnd) effect()      {}
func (ConfirmArrivals) effect()   {}
func (Announce) effect()          {}
func (CopyPreview) effect()       {}
func (CompactReport) effect()     {}
func (CompleteIndex) effect()     {}
func (RewriteIndex) effect()      {}
func (PauseBatches) effect()      {}
func (RemovePreviews) effect()    {}
func (RemovePredecessor) effect() {}
func (WrapUp) effect()            {}
func (Purge) effect()             {}

func (PinSource) call()         {}
func (CheckMounts) call()       {}
func (ConfirmMounts) call()     {}
func (PollBatches) call()       {}
func (ReadRefs) call()          {}
func (PreparePage) call()       {}
func (AppendPages) call()       {}
func (RenameFolders) call()     {}
func (FinishFolders) call()     {}
func (FindFailures) call()      {}
func (TryEvents) call()         {}
func (CheckEvents) call()       {}
func (FindEventEnd) call()      {}
func (ConfirmArrivals) call()   {}
func (Announce) call()          {}
func (CopyPreview) call()       {}
func (CompactReport) call()     {}
func (CompleteIndex) call()     {}
func (RewriteIndex) call()      {}
func (PauseBatches) call()      {}
func (RemovePreviews) call()    {}
func (RemovePredecessor) call() {}
func (WrapUp) call()            {}
func (Purge) call()             {}

// StepSpec returns the settings for the files of the current step. After the deletions, a full destination stops the run.
func (p *Pass) StepSpec() plan.Spec {
	spec := *p.Spec
	spec.IgnoreErrors = spec.IgnoreErrors && p.Run.Step != plan.StepUnblock
	return spec
}
