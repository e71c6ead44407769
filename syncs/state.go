package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Status is the status of a run.
type Status string

// The statuses. A run has ended unless it is running or paused. Events, logs and metrics show the
// values, which equal the names in the API.
const (
	StatusRunning Status = "RUNNING"
	// StatusPaused: the run waits for a user to resume it.
	StatusPaused Status = "PAUSED"
	// StatusSucceeded means that the destination has everything that was selected. For a dry run,
	// it means that the plan is complete and has no failed entry.
	StatusSucceeded Status = "COMPLETED"
	// StatusHeld: everything was copied, and the deletions wait for approval.
	StatusHeld Status = "NEEDS_APPROVAL"
	// StatusIncomplete: some files have failed, some folders could not be listed, or the run lacks what
	// was asked for, as Run.Reason says.
	StatusIncomplete Status = "INCOMPLETE"
	// StatusFailed: the run has stopped as a whole, with Run.Err.
	StatusFailed   Status = "FAILED"
	StatusCanceled Status = "CANCELED"
)

// Ended reports whether the run has ended.
func (s Status) Ended() bool { return s != StatusRunning && s != StatusPaused }

// Limits of a State.
const (
	// MaxFolderErrors is how many folder errors a run keeps.
	MaxFolderErrors = 20
	// MaxRuns is the number of runs in [State.Runs].
	MaxRuns = 10
)

// Run is the state of one run.
type Run struct {
	// Number counts the runs of a sync, from 1.
	Number int64 `record:"number"`
	// DryRun: the run only plans. Its counts and its report show what a run would do.
	DryRun bool      `record:"dry_run"`
	Status Status    `record:"status"`
	Step   plan.Step `record:"step"`
	Scope  `record:"scope"`
	// Binding is nil unless the run is unfinished and bound to a preview.
	Binding *plan.Binding `record:"binding"`
	// StableAt is when the step StepStable begins; zero until the run waits for it.
	StableAt time.Time `record:"stable_at"`
	// Finished is zero until the run has ended.
	Started  time.Time `record:"started"`
	Finished time.Time `record:"finished"`

	// Cursor is how far planning has progressed. Planned means that planning has ended, so the
	// totals are known.
	Cursor  plan.Cursor `record:"cursor"`
	Planned bool        `record:"planned"`
	// Counts covers all planned entries. InFlight is the number of bytes of pending entries that
	// have been copied.
	Counts   plan.Counts `record:"counts"`
	InFlight int64       `record:"in_flight"`
	// Current is the path of a file that is being copied, or "".
	Current string `record:"current,text"`
	// FolderErrors are the first folders that could not be listed; FolderErrorCount counts all of them.
	FolderErrors     []plan.FolderError `record:"gaps"`
	FolderErrorCount int64              `record:"gap_count"`
	// IndexLost: the plan has skipped pages of the index that were missing or damaged.
	IndexLost bool `record:"index_lost"`
	// DestinationMoved: the index was made with another server, user or disk at the destination.
	DestinationMoved bool `record:"destination_moved"`
	// RenamedFolders counts the whole folders that the run has renamed. Their files have no entries. Renaming
	// has the paths of those that it is about to rename, with "" for the source itself.
	RenamedFolders int64    `record:"renamed_folders"`
	Renaming       []string `record:"renaming"`
	// Commit is the revision that the run reads, if the source is a repository.
	Commit string `record:"commit"`
	// Mounts are the mount points that held the local folders of the sync, or were inside them, when
	// this run or an earlier one last checked.
	Mounts []string `record:"mounts"`
	// Disks are those to which the run belongs, as far as they have a UUID.
	Disks request.Disks `record:"disks,omitempty"`

	// Reason says why the run waits or is paused, why its deletions were held or refused, or what it lacks.
	Reason string `record:"reason,text"`
	// Err is the cause of the status StatusFailed, or of a pause that no user has requested.
	Err *errcode.Error `record:"error"`
	// Table refers to the pages of the run. While the run is in progress, they hold the entries as
	// they were when the current step began. Once it has ended, they hold its report, until the
	// next run starts.
	Table plan.Table `record:"table"`
	// TaskID is the task that reports the end of the run; "" for none.
	TaskID string `record:"task"`
	// Early is the zero value unless the run of a move needs several events.
	Early EarlyEvents `record:",inline"`
	// Earlier is the zero value unless the run was requested while another was unfinished.
	Earlier EarlierRun `record:"earlier,omitempty"`
	// RepeatedBy is the number of the run that has taken the place of this one after an [Outage] or an outdated
	// listing, or 0.
	RepeatedBy int64 `record:"repeated_by"`

	// ConfiguredBy is [State.ConfiguredBy] at the start of the run.
	ConfiguredBy     string `record:"configured_by"`
	ConfiguredByUser string `record:"configured_by_user"`
	// Approved is when the caller ApprovedBy approved the deletions; zero if nobody has.
	Approved       time.Time `record:"approved"`
	ApprovedBy     string    `record:"approved_by"`
	ApprovedByUser string    `record:"approved_by_user"`
	// Acknowledged is when a user acknowledged the end of the run; zero if nobody has.
	Acknowledged time.Time `record:"acknowledged"`
}

// State is the state of a sync.
type State struct {
	// Spec has secrets.
	Spec    plan.Spec
	Created time.Time `record:"created"`
	Updated time.Time `record:"updated"`
	// ConfiguredBy is the caller who last changed the settings, "" if that is not known.
	ConfiguredBy     string `record:"configured_by"`
	ConfiguredByUser string `record:"configured_by_user"`
	// Paused: no run starts or proceeds until the sync is resumed, except those up to the number AllowedRun, which a
	// user has asked for during the pause.
	Paused     bool  `record:"paused"`
	AllowedRun int64 `record:"allowed_run"`
	// Runs are the last runs, newest first. Only the first may not have ended.
	Runs []Run `record:"runs"`
	// Past is the history before the last run, newest first. It is replaced and never modified.
	Past []PastRun `record:"past"`
	// Index has the files that previous runs have left in sync.
	Index plan.Table `record:"index"`
	// IndexDisk is the UUID of the disk that Index describes, or "". OtherIndexes are for the disks that have been at
	// the destination before, the last one first. The slice is replaced and never modified.
	IndexDisk    string      `record:"index_disk"`
	OtherIndexes []DiskIndex `record:"other_indexes"`
	// LastSuccess is the end of the last successful run, not counting dry runs.
	LastSuccess time.Time `record:"last_success"`
	// LastArrival is when a run last delivered a new or changed file; zero if that is not known.
	LastArrival time.Time       `record:"last_arrival"`
	Expectation Expectation     `record:",inline"`
	Outage      Outage          `record:",inline"`
	Submission  plan.Submission `record:"order,omitempty"`
	// Inherited has the concerns of the runs before the last. They count until a whole run has replaced them.
	Inherited    Concerns     `record:",inline"`
	Acknowledged Acknowledged `record:",inline"`
	// ListedFrom is the number of the first run whose list of paths had all of the present list; 0 if that is not known.
	ListedFrom int64 `record:"listed_from"`
	// NextRun is when the schedule starts the next run; zero without a schedule.
	NextRun time.Time `record:"next_run"`
	// Queued means that a run starts as soon as it can. Dropped counts the scheduled runs that were
	// omitted because a run was already queued.
	Queued  bool  `record:"queued"`
	Dropped int64 `record:"dropped"`
	// QueuedRun is the number of the queued run.
	QueuedRun int64 `record:"queued_run"`
	// QueuedScope covers all requests that share the queued run.
	QueuedScope Scope `record:"queued_scope"`
	// QueuedDisks are the Disks of the queued run.
	QueuedDisks request.Disks `record:"queued_disks,omitempty"`
	// QueuedBinding is the Binding of the queued run.
	QueuedBinding *plan.Binding `record:"queued_binding"`
	// Apart means that a run has checked that the source and the destination of a move are not two names for
	// one folder.
	Apart bool `record:"apart"`
	// OpenEvents are the events of a move or a feed that are not known to have ended, oldest first.
	OpenEvents []EventSeries
	// Interrupted: the process of a command has ended, and its runs wait until a user resumes them.
	Interrupted bool `record:"interrupted"`
	// Stalled: the unfinished work has made no progress since a failure or an interruption.
	Stalled bool `record:"stalled"`
	// SourceChange is nil unless the index was made with another source.
	SourceChange *plan.SourceChange `record:"source_change"`
	// Users are those with which the index was made.
	Users plan.Users `record:",inline"`
	// EventSalt is part of the ids of tasks. It changes before the first event of each run, and with each
	// import: after a restore or a failover the numbers of runs repeat, and a run may end again with other files.
	EventSalt string `record:"restore_id"`
	// Preview is the last dry run that was requested; nil for none.
	Preview *Preview
	// Draft means that the sync was never created: the state only holds a preview, for a while.
	Draft bool
	// Node is the node that has the sync.
	Node string
}

// Last returns the newest run, nil if there is none.
func (s *State) Last() *Run {
	if len(s.Runs) == 0 {
		return nil
	}
	return &s.Runs[0]
}

// Active returns the run that has not ended, nil if there is none.
func (s *State) Active() *Run {
	if r := s.Last(); r != nil && !r.Status.Ended() {
		return r
	}
	return nil
}

// newest returns the highest number of a run that has started, 0 if there is none.
func (s *State) newest() int64 {
	if all := s.History(); len(all) > 0 {
		return all[0].Number
	}
	return 0
}

// Queue requests a run. All requests share one run until it starts.
func (s *State) Queue() {
	if !s.Queued {
		s.Queued = true
		s.QueuedRun = max(s.QueuedRun, s.newest()+1)
	}
}

// Requeue replaces the queued run with one of another number, so that those who wait for the queued
// run do not get the result of settings that they have not asked for.
func (s *State) Requeue() {
	if s.Queued {
		s.QueuedRun = max(s.QueuedRun, s.newest()) + 1
	}
}

// Current returns the run that gives the sync its status: the active run, or else the queued run, or
// else the last one. It returns nil if there is none.
func (s *State) Current() *Run {
	switch {
	case s.Draft:
		return s.Previewed()
	case s.Queued && s.Active() == nil:
		return s.queued()
	}
	return s.Last()
}

// Requested returns the run that was requested last, nil if there is none.
func (s *State) Requested() *Run {
	if run := s.Previewed(); run != nil {
		return run
	}
	if s.Queued {
		return s.queued()
	}
	return s.Last()
}

// Numbered returns the run with a number. A run that was dropped before its start is canceled. For 0,
// Numbered returns [State.Requested], and for a run that is too old to be kept, [State.Current]. For a run that was
// repeated, it returns the successor, so that whoever follows the run sees only the real end.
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
	case tooOld && s.Runs[MaxRuns-1].RepeatedBy != 0: // the repetitions may have ended before the current run
		return s.Numbered(s.Runs[MaxRuns-1].RepeatedBy)
	case tooOld: // the follower of a run that was often repeated must not take a preview for its end
		return s.Current()
	case s.Queued && number == s.QueuedRun:
		return s.queued()
	}
	return &Run{Number: number, Status: StatusCanceled, Reason: ReasonDropped}
}

// ReasonDropped is the reason of a run that was dropped before its start.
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

// isPaused reports whether a pause holds back the run with a number.
func (s *State) isPaused(run int64) bool {
	return s.Paused && (s.AllowedRun == 0 || run > s.AllowedRun)
}

// ShowPause gives an unfinished run the status StatusPaused if it waits for a user, and a reason in an outage.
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
