package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Event is an input to [Apply]. Only types in this package implement it.
type Event interface{ event() }

// Requests. Each may be repeated and may be rejected.
type (
	// Create creates the sync. If it exists, it must have the same settings, unless Replace is set.
	// With Replace and Spec.DryRun, it may start a [Preview] instead.
	Create struct {
		Spec *plan.Spec
		// Sealed is Spec in encrypted form.
		Sealed  []byte
		Replace bool
		// BasedOn is the [Sealed.Version] of the settings that Spec was derived from, or empty.
		BasedOn []byte
		// Run requests a run in addition to creating the sync.
		Run bool
		// Binding restricts the requested run to the changes shown by a dry run. It may be nil.
		Binding *plan.Binding
		// Disks identifies the disks that were mounted when the request was made. It is used only if Run is set.
		Disks request.Disks
		// Takeover is set if the sync takes over the index of another sync.
		Takeover *plan.SourceChange
		// By and ByUser are the caller's name and user name, or "".
		By, ByUser string
	}
	// RequestRun queues a run and resumes the active one, or with DryRun starts a [Preview].
	RequestRun struct {
		DryRun bool
		// Files restricts the run to these paths. If it is empty, the run covers all paths.
		Files []string
		// Disks identifies the disks that were mounted when the request was made.
		Disks request.Disks
		// Retry is true if Files lists the files that failed in the previous run; see [Scope].
		Retry bool
		// Binding restricts the run to the changes shown by a dry run. It may be nil.
		Binding *plan.Binding
		// KeepSubmission is set if the run was started automatically rather than by a user. Such a run covers all paths
		// and keeps the time of the user's last request, which limits what it may overwrite or delete; see
		// [plan.Submission].
		KeepSubmission bool
	}
	// Pause stops the active run and the schedule.
	Pause struct{}
	// Interrupt reports that the sync's command exited while its node is still running.
	Interrupt struct{}
	// Resume unpauses the sync. An unfinished run gets a follow-up run.
	Resume struct {
		// Followed is true if the caller was watching the run when it was handed off to another process. Such a run
		// does not count as delayed.
		Followed bool
	}
	// Cancel cancels the active run and drops the queued run. If a preview is in progress while the sync's runs are
	// waiting for a user, it cancels only the preview.
	Cancel struct{}
	// Approve allows the last run to execute the deletions that are awaiting approval. Run must be that run's number,
	// or 0. By is the caller's name, or "". A new run follows unless OnlyDeletions is set.
	Approve struct {
		Run           int64
		By, ByUser    string
		OnlyDeletions bool
	}
	// Acknowledge records that a user saw the problems that need attention; see [State.Attention]. If Run is not 0, it
	// covers only that run's result, and has no effect once another run has started.
	Acknowledge struct{ Run int64 }
	// Remove deletes the sync. It is complete once [Forget] is executed.
	Remove struct{}
	// BatchCalled is a request from a batch. It is rejected if the sync no longer needs that batch.
	BatchCalled struct {
		ID    string
		Ended bool
	}
)

// Notifications and responses to effects.
type (
	// Recovered reports that the sync was loaded from its record. OtherProcess is true if another process wrote the
	// record, and ByCommand is true if that process was a command running without a server.
	Recovered struct{ OtherProcess, ByCommand bool }
	// Tick is the timer event requested by [Wake].
	Tick struct{}
	// ClockJumped reports that the wall clock was set, or that the machine woke up or joined another network.
	ClockJumped struct{ NewNetwork bool }
	// Forgotten reports that the record was deleted.
	Forgotten struct{}
	// PagePlanned reports that the planner stored a page.
	PagePlanned struct {
		// Plan identifies the planning attempt, as passed to StartPlan.
		Plan int64
		// Table holds all of the run's pages so far, and Cursor is the position after them.
		Table  plan.Table
		Cursor plan.Cursor
		// FolderErrors and Predicted cover this page only. Predicted is set in a dry run.
		FolderErrors []plan.FolderError
		Predicted    plan.Counts
		IndexLost    bool
		// Apart is true if a move's source and destination are known to be different folders. It is saved in
		// [State.Apart].
		Apart bool
	}
	// PlanDelayed reports that the planner is waiting to retry a listing request.
	PlanDelayed struct {
		Plan int64
		Err  *errcode.Error
	}
	// FoldersDelayed reports that [FinishFolders] is waiting to retry a request.
	FoldersDelayed struct{ Err *errcode.Error }
	// PlanEnded reports that the planner stopped. Err is nil if the plan is complete.
	PlanEnded struct {
		Plan int64
		Err  *errcode.Error
	}
	// BatchesDeleted reports that [DeleteBatches] finished.
	BatchesDeleted struct{ IDs []string }
	// SilenceReported is the response to ReportSilence. Event is the id of the created event, or "".
	SilenceReported struct {
		From  time.Time
		Event string
	}
)

// Result is the event that completes a [Call].
type Result interface {
	Event
	result()
}

// Call results.
type (
	// CallEnded is the result of a call that returns nothing.
	CallEnded struct{}
	// CallFailed is the result of a call that failed permanently.
	CallFailed struct{ Err *errcode.Error }
	// SourcePinned holds the source pinned to its current revision, or "" if the source has no revisions.
	SourcePinned struct{ Source string }
	// MountsChecked is the result of CheckMounts. Mounts is the new value of Run.Mounts, and Disks identifies the disks
	// that are mounted now. FolderErrors has an error for each missing disk. Remotes holds the current settings of the
	// sync's remotes.
	MountsChecked struct {
		Mounts       []string
		Disks        request.Disks
		FolderErrors []plan.FolderError
		Remotes      plan.Remotes
	}
	// MountsConfirmed reports that no disk was unmounted during the step. It includes the current remotes.
	MountsConfirmed struct{ Remotes plan.Remotes }
	// BatchesPolled holds each batch's response.
	BatchesPolled struct{ Reports []BatchReport }
	// RefsRead holds the next page references from a table.
	RefsRead struct{ Refs []plan.PageRef }
	// PagePrepared holds the page with its entries' actions set for the step.
	PagePrepared struct{ Ref plan.PageRef }
	// PagesAppended holds the extended table.
	PagesAppended struct{ Table plan.Table }
	// FoldersRenamed holds the number of renamed folders and the new value of Run.Renaming.
	FoldersRenamed struct {
		Count int64
		Next  []string
	}
	// FoldersFinished holds an error for each folder whose mode could not be set.
	FoldersFinished struct {
		FolderErrors []plan.FolderError
		// Dropped is [plan.Findings.DroppedFolders].
		Dropped int64
	}
	// EventsChecked holds the ID of an undelivered notification, or "" if there is none. NextAttempt is zero unless a
	// retry is scheduled. Failed is true if the final delivery attempt failed.
	EventsChecked struct {
		Open        string
		NextAttempt time.Time
		Failed      bool
	}
	// EventsTried is the result of TryEvents. Ended lists the series in which no notification is still awaiting
	// delivery.
	EventsTried struct{ Ended []EventSeries }
	// FailuresFound lists a run's failures, most frequent first.
	FailuresFound struct{ Failures []plan.Failure }
	// EventEndFound holds the result of [plan.EventEnd].
	EventEndFound struct{ Last string }
	// ArrivalsConfirmed holds the updated table after the delivered files were checked.
	ArrivalsConfirmed struct{ Table plan.Table }
	// ReportCompacted holds the compacted pages of a past run.
	ReportCompacted struct{ Table plan.Table }
	// Announced holds the number of events created.
	Announced struct{ Events int }
	// PreviewCopied holds the run's own copy of the dry run's plan.
	PreviewCopied struct{ Table plan.Table }
	// IndexCompleted holds the new index after a run that stopped early: its own results, followed by the rest of the
	// old index.
	IndexCompleted struct{ Index plan.Table }
	// IndexRewritten is the result of RewriteIndex. Index is the new index, without the source versions that are no
	// longer valid, and Files is the number of files in it.
	IndexRewritten struct {
		Index plan.Table
		Files int64
	}
)

// BatchReport is the response of a batch. If both Status and Err are nil, the batch does not exist.
type BatchReport struct {
	ID     string
	Status *BatchStatus
	// Err is set if the batch did not respond.
	Err *errcode.Error
}

// BatchStatus is the progress of a batch.
type BatchStatus struct {
	// Counts covers the whole page. InFlight is the number of bytes copied so far for pending entries.
	Counts   plan.Counts
	InFlight int64
	// Current is the path of a file that is being copied, or "".
	Current string
	// Reason is the reason the batch is waiting, or "" while it is running.
	Reason string
	Paused bool
	// Failing is true if a copy attempt failed and the file is waiting for a retry.
	Failing bool
	// Delayed is true if the batch itself was delayed, or was told that its run was delayed.
	Delayed bool
	// Result is nil until the batch finishes. Err is then the error that made it give up, if any.
	Result *plan.PageRef
	Err    *errcode.Error
	// Transferred is the number of bytes that a finished batch transferred, in failed attempts too.
	Transferred int64
}

func (Create) event()            {}
func (RequestRun) event()        {}
func (Pause) event()             {}
func (Interrupt) event()         {}
func (Resume) event()            {}
func (Cancel) event()            {}
func (Approve) event()           {}
func (Acknowledge) event()       {}
func (Remove) event()            {}
func (BatchCalled) event()       {}
func (Recovered) event()         {}
func (Tick) event()              {}
func (ClockJumped) event()       {}
func (Forgotten) event()         {}
func (PagePlanned) event()       {}
func (PlanDelayed) event()       {}
func (FoldersDelayed) event()    {}
func (PlanEnded) event()         {}
func (BatchesDeleted) event()    {}
func (SilenceReported) event()   {}
func (CallEnded) event()         {}
func (CallFailed) event()        {}
func (SourcePinned) event()      {}
func (MountsChecked) event()     {}
func (MountsConfirmed) event()   {}
func (BatchesPolled) event()     {}
func (RefsRead) event()          {}
func (PagePrepared) event()      {}
func (PagesAppended) event()     {}
func (FoldersRenamed) event()    {}
func (FoldersFinished) event()   {}
func (FailuresFound) event()     {}
func (EventsTried) event()       {}
func (EventsChecked) event()     {}
func (EventEndFound) event()     {}
func (ArrivalsConfirmed) event() {}
func (ReportCompacted) event()   {}
func (Announced) event()         {}
func (PreviewCopied) event()     {}
func (IndexCompleted) event()    {}
func (IndexRewritten) event()    {}

func (CallEnded) result()         {}
func (CallFailed) result()        {}
func (SourcePinned) result()      {}
func (MountsChecked) result()     {}
func (MountsConfirmed) result()   {}
func (BatchesPolled) result()     {}
func (RefsRead) result()          {}
func (PagePrepared) result()      {}
func (PagesAppended) result()     {}
func (FoldersRenamed) result()    {}
func (FoldersFinished) result()   {}
func (FailuresFound) result()     {}
func (EventsTried) result()       {}
func (EventsChecked) result()     {}
func (EventEndFound) result()     {}
func (ArrivalsConfirmed) result() {}
func (ReportCompacted) result()   {}
func (Announced) result()         {}
func (PreviewCopied) result()     {}
func (IndexCompleted) result()    {}
func (IndexRewritten) result()    {}
