package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Status is the status of a run.
type Status string

// Run statuses. A run is finished unless it is running or paused. The values match the names in the API, and appear in
// events, logs and metrics.
const (
	StatusRunning Status = "RUNNING"
	// StatusPaused indicates that the run is waiting for a user to resume it.
	StatusPaused Status = "PAUSED"
	// StatusSucceeded indicates that the destination has all selected files. For a dry run, it indicates that the plan
	// is complete and has no failed entries.
	StatusSucceeded Status = "COMPLETED"
	// StatusHeld indicates that all files were copied and the deletions are awaiting approval.
	StatusHeld Status = "NEEDS_APPROVAL"
	// StatusIncomplete indicates that some files failed, some folders could not be listed, or the run did not fully
	// satisfy the request for the reason given in Run.Reason.
	StatusIncomplete Status = "INCOMPLETE"
	// StatusFailed indicates that the whole run stopped with the error in Run.Err.
	StatusFailed   Status = "FAILED"
	StatusCanceled Status = "CANCELED"
)

// Ended reports whether the status is final.
func (s Status) Ended() bool { return s != StatusRunning && s != StatusPaused }

// State limits.
const (
	// MaxFolderErrors is the maximum number of folder errors stored per run.
	MaxFolderErrors = 20
	// MaxRuns is the maximum length of [State.Runs].
	MaxRuns = 10
)

// Run is the state of one run.
type Run struct {
	// Number is the run's sequence number within its sync, starting at 1.
	Number int64 `record:"number"`
	// DryRun is true if the run only plans. Its counts and report show what a real run would do.
	DryRun bool      `record:"dry_run"`
	Status Status    `record:"status"`
	Step   plan.Step `record:"step"`
	Scope  `record:"scope"`
	// Binding is non-nil only while the run is unfinished and restricted to the changes shown by a dry run.
	Binding *plan.Binding `record:"binding"`
	// StableAt is when StepStable is due to start, or zero if the run has not begun waiting for it.
	StableAt time.Time `record:"stable_at"`
	// Finished is zero until the run finishes.
	Started  time.Time `record:"started"`
	Finished time.Time `record:"finished"`

	// Cursor is the planner's position. Planned is true once planning is complete and the totals are known.
	Cursor  plan.Cursor `record:"cursor"`
	Planned bool        `record:"planned"`
	// Counts covers all planned entries. InFlight is the number of bytes copied so far for pending entries.
	Counts   plan.Counts `record:"counts"`
	InFlight int64       `record:"in_flight"`
	// Current is the path of a file that is being copied, or "".
	Current string `record:"current,text"`
	// FolderErrors holds the first few folders that could not be listed, and FolderErrorCount is their total number.
	FolderErrors     []plan.FolderError `record:"gaps"`
	FolderErrorCount int64              `record:"gap_count"`
	// IndexLost is true if planning skipped missing or corrupt index pages.
	IndexLost bool `record:"index_lost"`
	// RenamedFolders counts the folders that the run moved with a single rename. The files in them have no entries of
	// their own. Renaming lists the folders about to be renamed, with "" for the source itself.
	RenamedFolders int64    `record:"renamed_folders"`
	Renaming       []string `record:"renaming"`
	// Commit is the revision that the run reads, if the source is a repository.
	Commit string `record:"commit"`
	// Mounts lists the mount points above or inside the sync's local folders, as of the last check by this run or an
	// earlier one.
	Mounts []string `record:"mounts"`
	// Disks identifies the disks that the run must use. Only disks with a UUID are recorded.
	Disks request.Disks `record:"disks,omitempty"`

	// Reason explains why the run is waiting or paused, why its deletions were held or rejected, or why it is
	// incomplete.
	Reason string `record:"reason,text"`
	// Err is the error that made the run fail, or that paused it automatically.
	Err *errcode.Error `record:"error"`
	// Table refers to the run's stored entries. While the run is in progress, they reflect the start of the current
	// step. After it finishes, they serve as its report until the next run starts.
	Table plan.Table `record:"table"`
	// TaskID is the id of the task that reports the run's result, or "".
	TaskID string `record:"task"`
	// Early tracks the notifications sent before the run finishes. It is zero unless a move needs more than one.
	Early EarlyEvents `record:",inline"`
	// Earlier describes the run that was still unfinished when this one was requested, if any.
	Earlier EarlierRun `record:"earlier,omitempty"`
	// RepeatedBy is the number of the run that replaced this run after an [Outage] or a stale listing, or 0.
	RepeatedBy int64 `record:"repeated_by"`

	// ConfiguredBy is the value of [State.ConfiguredBy] when the run started.
	ConfiguredBy     string `record:"configured_by"`
	ConfiguredByUser string `record:"configured_by_user"`
	// Approved is when the run's deletions were approved, or zero. ApprovedBy is who approved them.
	Approved       time.Time `record:"approved"`
	ApprovedBy     string    `record:"approved_by"`
	ApprovedByUser string    `record:"approved_by_user"`
	// Acknowledged is the time at which a user acknowledged the run's result, or zero.
	Acknowledged time.Time `record:"acknowledged"`
}

// State is the state of a sync.
type State struct {
	// Spec holds the settings, including secrets.
	Spec    plan.Spec
	Created time.Time `record:"created"`
	Updated time.Time `record:"updated"`
	// ConfiguredBy is the caller who last changed the settings, or "" if unknown.
	ConfiguredBy     string `record:"configured_by"`
	ConfiguredByUser string `record:"configured_by_user"`
	// Paused prevents runs from starting or proceeding until the sync is resumed. Runs up to number AllowedRun are
	// exempt, because a user requested them during the pause.
	Paused     bool  `record:"paused"`
	AllowedRun int64 `record:"allowed_run"`
	// Runs holds the most recent runs, newest first. Only the first can be unfinished.
	Runs []Run `record:"runs"`
	// Past holds the runs that precede the last run, newest first. The slice is never modified in place.
	Past []PastRun `record:"past"`
	// Index records the files that previous runs left in sync.
	Index plan.Table `record:"index"`
	// Extras specifies what --delete does with the files that are neither in the source nor in Index.
	Extras plan.Extras `record:"extras"`
	// IndexDisk is the UUID of the disk that Index describes, or "". OtherIndexes holds the indexes of earlier
	// destination disks, most recent first. The slice is replaced, never modified.
	IndexDisk    string      `record:"index_disk"`
	OtherIndexes []DiskIndex `record:"other_indexes"`
	// LastSuccess is the finish time of the last successful run, not counting dry runs.
	LastSuccess time.Time `record:"last_success"`
	// LastArrival is the time at which a run last delivered a new or changed file, or zero if unknown.
	LastArrival time.Time       `record:"last_arrival"`
	Expectation Expectation     `record:",inline"`
	Outage      Outage          `record:",inline"`
	Submission  plan.Submission `record:"order,omitempty"`
	// Inherited holds unresolved problems from the runs that precede the last run. They apply until a full run
	// supersedes them.
	Inherited    Concerns     `record:",inline"`
	Acknowledged Acknowledged `record:",inline"`
	// ListedFrom is the number of the earliest run whose removed files count toward the current lists, or 0 if unknown.
	ListedFrom int64 `record:"listed_from"`
	// NextRun is the time of the next scheduled run, or zero if there is no schedule.
	NextRun time.Time `record:"next_run"`
	// Queued is true if a run will start as soon as possible. Dropped counts the scheduled runs that were skipped
	// because a run was already queued.
	Queued  bool  `record:"queued"`
	Dropped int64 `record:"dropped"`
	// QueuedRun is the number of the queued run.
	QueuedRun int64 `record:"queued_run"`
	// QueuedScope is the combined scope of all requests that share the queued run.
	QueuedScope Scope `record:"queued_scope"`
	// QueuedDisks identifies the disks that the queued run must use.
	QueuedDisks request.Disks `record:"queued_disks,omitempty"`
	// QueuedBinding restricts the queued run to the changes shown by a dry run. It may be nil.
	QueuedBinding *plan.Binding `record:"queued_binding"`
	// Apart is true once a run has verified that a move's source and destination are not aliases of the same folder.
	Apart bool `record:"apart"`
	// OpenEvents lists the notifications of a move or feed that may still be undelivered, oldest first.
	OpenEvents []EventSeries
	// Interrupted is true if the command's process exited. Runs then wait until a user resumes them.
	Interrupted bool `record:"interrupted"`
	// Stalled is true if the sync is unfinished and has made no progress since a failure or an interruption.
	Stalled bool `record:"stalled"`
	// SourceChange is nil unless the index was built for a different source.
	SourceChange *plan.SourceChange `record:"source_change"`
	// Users identifies the source and destination accounts that were used to build the index.
	Users plan.Users `record:",inline"`
	// EventSalt is mixed into task IDs to keep them unique. It changes before each run's first notification and on each
	// import, because run numbers repeat after a restore or failover, and a run may finish a second time with different
	// files.
	EventSalt string `record:"restore_id"`
	// Preview is the most recently requested dry run, or nil.
	Preview *Preview
	// Draft is true if the sync was never created, and the state exists only to hold a dry run temporarily.
	Draft bool
	// Node is the node that owns the sync.
	Node string
}

// Last returns the newest run, or nil if there is none.
func (s *State) Last() *Run {
	if len(s.Runs) == 0 {
		return nil
	}
	return &s.Runs[0]
}

// Active returns the unfinished run, or nil if there is none.
func (s *State) Active() *Run {
	if r := s.Last(); r != nil && !r.Status.Ended() {
		return r
	}
	return nil
}

// newest returns the highest number of any started run, or 0 if there is none.
func (s *State) newest() int64 {
	if all := s.History(); len(all) > 0 {
		return all[0].Number
	}
	return 0
}

// Queue requests a run. Until that run starts, further requests are merged into it.
func (s *State) Queue() {
	if !s.Queued {
		s.Queued = true
		s.QueuedRun = max(s.QueuedRun, s.newest()+1)
	}
}

// Requeue gives the queued run a new number, so that callers waiting for it do not get a result for settings that they
// did not request.
func (s *State) Requeue() {
	if s.Queued {
		s.QueuedRun = max(s.QueuedRun, s.newest()) + 1
	}
}

// Current returns the run that determines the sync's status: the active run, or else the queued run, or else the last
// run. It returns nil if there is none.
func (s *State) Current() *Run {
	switch {
	case s.Draft:
		return s.Previewed()
	case s.Queued && s.Active() == nil:
		return s.queued()
	}
	return s.Last()
}

// Requested returns the most recently requested run, or nil if there is none.
func (s *State) Requested() *Run {
	if run := s.Previewed(); run != nil {
		return run
	}
	if s.Queued {
		return s.queued()
	}
	return s.Last()
}

// Numbered returns the run with the given number. A run that was dropped before it started is reported as canceled. If
// the number is 0, Numbered returns [State.Requested], and if the run is too old to be retained, it returns
// [State.Current]. If the run was repeated, it returns the repeat, so that watchers see only the final result.
func (s *State) Numbered(number int64) *Run {
	for _, run := range s.History() {
		if run.Number == number && run.RepeatedBy != 0 {
			return s.Numbered(run.RepeatedBy)
		}
		if run.Number == number {
			return &run
		}
	}
	tooOld := len(s.Runs) == MaxRuns && number < s.Runs[MaxRuns-1].Number
	switch {
	case number == 0:
		return s.Requested()
	case tooOld && s.Runs[MaxRuns-1].RepeatedBy != 0: // the repeats may have finished before the current run
		return s.Numbered(s.Runs[MaxRuns-1].RepeatedBy)
	case tooOld: // a watcher of an often repeated run must not get a preview as its result
		return s.Current()
	case s.Queued && number == s.QueuedRun:
		return s.queued()
	}
	return &Run{Number: number, Status: StatusCanceled, Reason: ReasonDropped}
}

// ReasonDropped is the Reason of a run that was dropped before it started.
const ReasonDropped = "the run was canceled or replaced"

// queued describes the queued run.
func (s *State) queued() *Run {
	run := &Run{Number: s.QueuedRun, Status: StatusRunning, Reason: "the run has not started yet"}
	if s.Active() != nil {
		run.Reason = "waiting for the previous run to finish"
	}
	s.ShowPause(run)
	return run
}

// isPaused reports whether the run with the given number is blocked by a pause.
func (s *State) isPaused(run int64) bool {
	allowed := s.AllowedRun != 0 && run <= s.AllowedRun
	return s.Paused && !allowed
}

// hasUnfinishedRun reports whether a run is active or queued.
func (s *State) hasUnfinishedRun() bool { return s.Active() != nil || s.Queued }

// ShowPause updates an unfinished run for display. It sets StatusPaused if the run is waiting for a user, and sets the
// Reason during an outage.
func (s *State) ShowPause(run *Run) {
	switch {
	case s.isPaused(run.Number):
		run.Status = StatusPaused
		run.Reason = "the sync is paused"
	case s.Interrupted:
		run.Status = StatusPaused
		run.Reason = "the command was interrupted; run it again to resume"
	case s.Outage.Err != nil:
		run.Reason = s.outageReason()
	}
}
