package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Event is an input of [Apply]. Only the types in this package implement it.
type Event interface{ event() }

// Requests. Each may be repeated, and may be refused.
type (
	// Create creates the sync. If it exists, it must have the same settings, unless Replace is set.
	// With Replace and Spec.DryRun, it may start a [Preview] instead.
	Create struct {
		Spec *plan.Spec
		// Sealed is Spec in encrypted form.
		Sealed  []byte
		Replace bool
		// BasedOn is empty, or the [Sealed.Version] of the settings from which Spec was made.
		BasedOn []byte
		// Run also requests a run.
		Run bool
		// Binding binds that run to a preview; nil for none.
		Binding *plan.Binding
		// Disks are those that the request has found, if it asks for a run.
		Disks request.Disks
		// Takeover is set if the sync takes over the index of another sync.
		Takeover *plan.SourceChange
		// By and ByUser are the name and the user name of the caller, or "".
		By, ByUser string
	}
	// RequestRun queues a run and resumes the active one, or with DryRun starts a [Preview].
	RequestRun struct {
		DryRun bool
		// Files are the only paths that the run has to cover; empty for all.
		Files []string
		// Disks are those that the request has found.
		Disks request.Disks
		// Retry is that of the [Scope].
		Retry bool
		// Binding binds the run to a preview; nil for none.
		Binding *plan.Binding
		// KeepSubmission means that no person has asked for the run, which repeats the last [plan.Submission] for all paths.
		KeepSubmission bool
	}
	// Pause stops the active run and the schedule.
	Pause struct{}
	// Interrupt reports that the command of the sync has ended, while its node continues to run.
	Interrupt struct{}
	// Resume ends a pause. An unfinished run is followed by a new one.
	Resume struct {
		// Followed means that the caller has watched the run until its node moved to another process, so it has not waited.
		Followed bool
	}
	// Cancel ends the active run and drops the queued run. During a preview of a sync whose runs
	// wait for a user, it ends only the preview.
	Cancel struct{}
	// Approve lets the last run execute the deletions that it has held back. Unless Run is 0, it
	// must be the number of that run. By is the name of the caller, or "". A new run follows, unless
	// OnlyDeletions is set.
	Approve struct {
		Run           int64
		By, ByUser    string
		OnlyDeletions bool
	}
	// Acknowledge records that a user has seen what needs attention; see [State.Attention]. Unless Run is 0, it
	// covers only the result of that run, and has no effect once another run has started.
	Acknowledge struct{ Run int64 }
	// Remove deletes the sync. It is complete when [Forget] has been executed.
	Remove struct{}
	// BatchCalled is a request of a batch, which is refused if the sync no longer needs that batch.
	BatchCalled struct {
		ID    string
		Ended bool
	}
)

// Reports.
type (
	// Recovered reports that the sync was loaded from its record. OtherProcess means that another
	// process has written the record, and ByCommand that this was a command without a server.
	Recovered struct{ OtherProcess, ByCommand bool }
	// Tick reports that the time of a [Wake] has come.
	Tick struct{}
	// Forgotten reports that the record is deleted.
	Forgotten struct{}
	// PagePlanned reports that the planner has stored a page.
	PagePlanned struct {
		// Plan is the number in StartPlan.
		Plan int64
		// Table has all pages of the run so far, and Cursor is the position after them.
		Table  plan.Table
		Cursor plan.Cursor
		// FolderErrors and Predicted cover this page only. Predicted is set in a dry run.
		FolderErrors []plan.FolderError
		Predicted    plan.Counts
		IndexLost    bool
		// Apart is the new value of [State.Apart].
		Apart bool
	}
	// PlanDelayed reports that a listing of the planner waits to repeat a request.
	PlanDelayed struct {
		Plan int64
		Err  *errcode.Error
	}
	// FoldersDelayed reports that the call [FinishFolders] waits to repeat a request.
	FoldersDelayed struct{ Err *errcode.Error }
	// PlanEnded reports the end of the planner. Err is nil if the plan is complete.
	PlanEnded struct {
		Plan int64
		Err  *errcode.Error
	}
	// BatchesDeleted reports the end of [DeleteBatches].
	BatchesDeleted struct{ IDs []string }
	// SilenceReported answers ReportSilence. Event is the id of its event, "" if none was created.
	SilenceReported struct {
		From  time.Time
		Event string
	}
)

// Result is the event that ends a [Call].
type Result interface {
	Event
	result()
}

// The results.
type (
	// CallEnded is the result of a call that returns nothing.
	CallEnded struct{}
	// CallFailed is the result of a call that has failed permanently.
	CallFailed struct{ Err *errcode.Error }
	// SourcePinned has the source at its present revision; "" if it has no revisions.
	SourcePinned struct{ Source string }
	// MountsChecked has the new value of Run.Mounts, the present disks, a folder error for each missing disk, and the remotes.
	MountsChecked struct {
		Mounts       []string
		Disks        request.Disks
		FolderErrors []plan.FolderError
		Remotes      plan.Remotes
	}
	// MountsConfirmed reports that no disk was unmounted during the step, and has the remotes.
	MountsConfirmed struct{ Remotes plan.Remotes }
	// BatchesPolled has the response of each batch.
	BatchesPolled struct{ Reports []BatchReport }
	// RefsRead has the next references of a table.
	RefsRead struct{ Refs []plan.PageRef }
	// PagePrepared has the page whose entries have their actions for the step.
	PagePrepared struct{ Ref plan.PageRef }
	// PagesAppended has the extended table.
	PagesAppended struct{ Table plan.Table }
	// FoldersRenamed has the number of folders that were renamed, and the new value of Run.Renaming.
	FoldersRenamed struct {
		Count int64
		Next  []string
	}
	// FoldersFinished has an error for each folder whose mode could not be set.
	FoldersFinished struct {
		FolderErrors []plan.FolderError
		// Dropped is [plan.Findings.DroppedFolders].
		Dropped int64
		// SourceMayHide is [plan.Findings.SourceMayHide].
		SourceMayHide bool
	}
	// EventsChecked has the id of an open event, "" if there is none. NextAttempt is zero unless its delivery
	// is to be repeated, and Failed means that its last attempt has failed.
	EventsChecked struct {
		Open        string
		NextAttempt time.Time
		Failed      bool
	}
	// EventsTried has the series that have no open event.
	EventsTried struct{ Ended []EventSeries }
	// FailuresFound has the most frequent failure first.
	FailuresFound struct{ Failures []plan.Failure }
	// EventEndFound has the result of [plan.EventEnd].
	EventEndFound struct{ Last string }
	// ArrivalsConfirmed has the table whose arrivals are decided.
	ArrivalsConfirmed struct{ Table plan.Table }
	// ReportCompacted has the new pages of a past run.
	ReportCompacted struct{ Table plan.Table }
	// Announced has the number of events that were created.
	Announced struct{ Events int }
	// PreviewCopied has the table of the copy.
	PreviewCopied struct{ Table plan.Table }
	// IndexCompleted has the index that an unfinished run leaves.
	IndexCompleted struct{ Index plan.Table }
	// IndexRewritten has an index without the versions of its source, and the number of its files.
	IndexRewritten struct {
		Index plan.Table
		Files int64
	}
)

// BatchReport is the response of a batch. If both Status and Err are nil, the batch does not exist.
type BatchReport struct {
	ID     string
	Status *BatchStatus
	// Err is why the batch has not responded.
	Err *errcode.Error
}

// BatchStatus is the progress of a batch.
type BatchStatus struct {
	// Counts covers the whole page. InFlight is the number of bytes of pending entries that have
	// been copied.
	Counts   plan.Counts
	InFlight int64
	// Current is the path of a file that is being copied, or "".
	Current string
	// Reason is why the batch waits; "" while it works.
	Reason string
	Paused bool
	// Failing means that an attempt to copy a file has failed, and that the file waits for another.
	Failing bool
	// Delayed means that the batch was held up, or has been told that the run was.
	Delayed bool
	// Result is nil until the batch has ended. Err is then the error with which it has given up.
	Result *plan.PageRef
	Err    *errcode.Error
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
