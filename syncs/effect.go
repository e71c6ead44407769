package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Effect is an action that [Apply] asks the caller to perform. Effects must be executed in order. Those after a Persist
// wait until the record is written, and are dropped if another node has written it instead. An effect shares no mutable
// data with the sync. After a crash, any effect may be repeated.
type Effect interface{ effect() }

// Effects other than calls.
type (
	// Persist writes the record.
	Persist struct{}
	// Forget deletes the record. The response is Forgotten.
	Forget struct{}
	// Wake schedules a Tick for the given time, replacing any earlier request. The zero time means never.
	Wake struct{ At time.Time }
	// EndActivity cancels the planner and the call in progress. The call must still return a result, of any type.
	EndActivity struct{}
	// StartPlan plans a run starting at its cursor. The responses are PagePlanned for each page, PlanDelayed for each
	// retry delay, and finally PlanEnded.
	StartPlan struct {
		Pass
		Plan  int64
		Index plan.Table
		// Extras is [State.Extras] for Index.
		Extras plan.Extras
		// Apart is true if a move's source and destination are already known to be different folders; see
		// [State.Apart]. Emptied is true if earlier runs may have moved all source files.
		Apart, Emptied bool
		// First is set if no run has succeeded yet.
		First bool
	}
	// DeleteBatches deletes batches in the background. The response is BatchesDeleted.
	DeleteBatches struct{ IDs []string }
	// ReportHealth reports the sync's health. Health is nil if there is nothing to monitor.
	ReportHealth struct{ Health *Health }
	// ReportEnd reports that a run has finished and its notifications have been created.
	ReportEnd struct {
		DryRun bool
		// Relisted is true if a second run will list the source again and report the result for both.
		Relisted bool
		Status   Status
		// Removed is the number of source files that the run removed or archived.
		Removed int64
	}
	// ReportSilence sends the notifications for a missed --expect-every deadline. It may run concurrently with a Call.
	// The response is SilenceReported.
	ReportSilence struct {
		// From is the time at which the deadline passed.
		From          time.Time
		Notifications []task.State
		// Event is the event for the sync's webhook or command, or nil. It is not sent if any of the events in Unless
		// is still undelivered.
		Event  *task.State
		Unless []EventSeries
	}
	// Warn logs a problem.
	Warn struct {
		Problem string
		Err     *errcode.Error
	}
)

// Pass describes the run and step that an effect belongs to.
type Pass struct {
	// Spec holds the settings, with the source at its pinned revision.
	Spec *plan.Spec
	Run  Run
	// Began is when this node started executing the step.
	Began time.Time
}

// Rules returns the rules of the run.
func (p *Pass) Rules() *plan.Rules {
	rules := p.Spec.Rules(p.Run.Number, p.Run.Started)
	rules.Now = func() time.Time { return p.Began }
	rules.Partial = p.Run.Partial
	// A dry run does not wait for files to stop changing. It shows what a real run would do after that wait.
	if p.Run.DryRun {
		rules.Stability = request.Stability{}
	}
	return rules
}

// Call is an effect that produces exactly one [Result], which is CallFailed if the call cannot be executed. A sync has
// at most one call in flight.
type Call interface {
	Effect
	call()
}

// Calls made during a run.
type (
	// PinSource looks up the source's current revision. The result is SourcePinned.
	PinSource struct{ Pass }
	// CheckMounts checks that the disks used by earlier runs are mounted, and reads the remotes. The result is
	// MountsChecked.
	CheckMounts struct {
		Pass
		Index plan.Table
	}
	// ConfirmMounts fails if a disk was unmounted since CheckMounts, or if the destination folder was replaced by one
	// that does not contain the copies in Done. It also rereads the remotes. The result is MountsConfirmed.
	ConfirmMounts struct {
		Spec *plan.Spec
		Done plan.Table
	}
	// PollBatches sends one request to each batch. The result is BatchesPolled.
	PollBatches struct {
		Pass
		Requests []BatchRequest
	}
	// ReadRefs reads up to Limit page references from a table, starting after a path. The result is RefsRead.
	ReadRefs struct {
		Table plan.Table
		After string
		Limit int
	}
	// PreparePage chooses the current step's actions for a page, using [plan.Rules.PrepareStep] or a [plan.Release].
	// The result is PagePrepared.
	PreparePage struct {
		Pass
		Ref   plan.PageRef
		Index plan.Table
	}
	// AppendPages appends pages to a run's table. The result is PagesAppended.
	AppendPages struct {
		Run   int64
		Table plan.Table
		Refs  []plan.PageRef
	}
	// RenameFolders renames the folders in Run.Renaming and finds the next folders to rename. The result is
	// FoldersRenamed.
	RenameFolders struct{ Pass }
	// FinishFolders creates empty folders at the destination and sets folder modes. If Prune is set, it also removes
	// the empty folders that --delete covers. The result is FoldersFinished.
	FinishFolders struct {
		Pass
		Prune bool
		// Done holds the run's results, which identify the folders that a move emptied.
		Done plan.Table
	}
	// CheckEvents looks for a notification that is still undelivered. If TryAgain is not "", it first requests an extra
	// delivery attempt for the notification with that ID. The result is EventsChecked.
	CheckEvents struct {
		Events   []EventSeries
		TryAgain string
	}
	// TryEvents requests an extra delivery attempt for each event whose delivery failed. The result is EventsTried.
	TryEvents struct{ Events []EventSeries }
	// FindFailures summarizes a run's failures. The result is FailuresFound.
	FindFailures struct {
		Run          int64
		Table        plan.Table
		FolderErrors []plan.FolderError
	}
	// FindEventEnd uses [plan.EventEnd] to find the last path that fits in the next notification, starting after a
	// given path. The result is EventEndFound.
	FindEventEnd struct {
		Run   int64
		Table plan.Table
		After string
	}
	// ConfirmArrivals checks that the delivered files in a table still exist at the destination, and applies
	// [plan.Confirmation.Decide] to each. Unmounted is true if the destination disk was unmounted during the run. The
	// result is ArrivalsConfirmed.
	ConfirmArrivals struct {
		Pass
		Table        plan.Table
		Confirmation plan.Confirmation
		Unmounted    bool
	}
	// Announce creates notifications for the files delivered so far, before the run finishes. The result is Announced.
	Announce struct {
		Arrivals *Announcement
		Table    plan.Table
	}
	// CopyPreview copies the overwrites and deletions planned by a dry run into a run's own pages. The result is
	// PreviewCopied.
	CopyPreview struct {
		Run  int64
		From plan.Binding
	}
	// CompactReport shrinks the report of the run Past to just its changes, and stores them as pages of Run. Changes
	// that cannot be read are left out, so the result is always ReportCompacted, never CallFailed.
	CompactReport struct {
		Run  int64
		Past Run
	}
	// CompleteIndex appends the index entries that follow a path to a run's table. The result is IndexCompleted.
	CompleteIndex struct {
		Run          int64
		Table, Index plan.Table
		After        string
	}
	// RewriteIndex adapts an index to a new source or server by clearing the file versions that are no longer valid;
	// see [plan.Trust.Apply]. Of and Created identify the sync that owns the index. The new index is stored as pages of
	// Run. The result is IndexRewritten.
	RewriteIndex struct {
		Run     int64
		Index   plan.Table
		Of      string
		Created time.Time
		Trust   plan.Trust
		// RemoveTransfers is true if the sync's transfers must be removed before the index is rewritten.
		RemoveTransfers bool
	}
)

// Best-effort calls. Their result is always CallEnded.
type (
	// PauseBatches pauses batches.
	PauseBatches struct{ IDs []string }
	// RemovePreviews removes the pages of the runs numbered between After and Before.
	RemovePreviews struct{ After, Before int64 }
	// RemovePredecessor deletes the old sync after this sync has taken over its index.
	RemovePredecessor struct{ Name string }
	// WrapUp logs a finished run, sends its notifications, and removes the data that is no longer needed.
	WrapUp struct {
		Spec            *plan.Spec
		Ended           RunEnd
		Batches         []string
		RemoveTransfers bool
		Tasks           []task.State
		// Notices is nil if no notifications should be sent for the run.
		Notices *Notices
		// Arrivals builds the notifications that list the moved files. It is nil if there are none.
		Arrivals *Announcement
		// Idle is true if the run left nothing to clean up.
		Idle bool
		// The stored pages of all runs numbered up to Through are removed, except for those in Keep.
		Through int64
		Keep    []plan.Table
	}
	// Purge removes the sync's batches, transfers and pages.
	Purge struct {
		Batches []string
		// Ended is the run that is canceled by removing the sync, or nil.
		Ended *RunEnd
	}
)

// RunEnd describes a finished run for logs and traces. It contains no secrets.
type RunEnd struct {
	// Sync is the qualified name of the sync.
	Sync string
	// Archive is "" if there is no archive folder.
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

// Batch operations. Each returns the batch's status.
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

// StepSpec returns the settings to use for files in the current step. It turns off IgnoreErrors in the step after the
// deletions, so that a full destination stops the run.
func (p *Pass) StepSpec() plan.Spec {
	spec := *p.Spec
	spec.IgnoreErrors = spec.IgnoreErrors && p.Run.Step != plan.StepUnblock
	return spec
}
