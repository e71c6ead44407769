package syncs

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Sync is a sync as its owner sees it. [Apply] changes it. State, Work and Sealed are recorded, and
// may be written after any event. The state of a sync that does not exist is the zero value.
type Sync struct {
	State
	Work   Work
	Sealed Sealed

	// Name is the name of the sync, even if it does not exist.
	Name string
	// OnDemand means that the node runs for one command. It starts no scheduled runs, and the runs
	// of an earlier process wait until a user resumes them.
	OnDemand bool

	// activity is the work in progress, or nil.
	activity *activity
	// batchesPaused means that the run waits for a user, and its batches have been paused.
	batchesPaused bool
	// nextAttempt is when the active run continues in an [Outage], or zero. The next owner tries at once.
	nextAttempt time.Time
	// idleRun is the number of a run that has found nothing to do; see [machine.foundNothing].
	idleRun int64
	// plans counts the StartPlan effects.
	plans int64
	// alarm is the time of the last Wake effect, until its Tick arrives.
	alarm time.Time
	// counted has the arrivals that LastArrival covers.
	counted tally
	// reportingSilence means that a ReportSilence has no answer yet.
	reportingSilence bool
	// silenceHoldsRun means that the pending ReportSilence may create an event of an inbox. The run stops
	// until the report is answered, and then waits for that event like for any other.
	silenceHoldsRun bool
	// deferredSilence is the start of a silence whose notifications exist, and whose event waits for the batches.
	deferredSilence time.Time
}

// Work is what the next owner of a sync needs to continue. Users do not see it.
type Work struct {
	// Open has the batches whose results are not in Done yet, in the order of their pages. A batch
	// is recorded here before it is created.
	Open []OpenBatch `record:"open"`
	// EndedBatches has the ids of batches that have ended and must be deleted.
	EndedBatches []string `record:"spent"`
	// Done has the leading pages of the run that the current step has finished.
	Done plan.Table `record:"done"`
	// Source is the source at the revision that the run has pinned; "" if it has no revisions.
	Source string `record:"source"`
	// Ending is the status with which the run ends when its batches have stopped; "" if it proceeds.
	Ending Status `record:"ending"`
	// Announce means that the tasks that report the last run may still have to be created.
	Announce bool `record:"announce"`
	// Approved means that a user has approved the deletions of the active run.
	Approved bool `record:"approved"`
	// QueuedDryRun means that the queued run is a dry run.
	QueuedDryRun bool `record:"queued_dry_run"`
	// Followed means that the queued run was requested while the last run was unfinished. The report of the
	// queued run then includes what the last run has done.
	Followed bool `record:"followed"`
	// Outdated means that the last run has waited for a user, so its listing may be old. That run does not
	// count as a success, and in a mirror the queued run creates the tasks for both.
	Outdated bool `record:"outdated"`
	// Removing means that the sync is being deleted.
	Removing bool `record:"removing"`
}

// OpenBatch is a batch of the current step.
type OpenBatch struct {
	ID string `record:"id"`
	// Page is the position of the batch's page in the table of the run.
	Page int64 `record:"page"`
	// Result is nil until the batch has ended.
	Result *plan.PageRef `record:"result"`
}

// batchIDs returns the batches that may exist.
func (w *Work) batchIDs() []string {
	ids := slices.Clone(w.EndedBatches)
	for _, b := range w.Open {
		if b.Result == nil {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// Sealed has the encrypted settings of a sync and of its preview. This package only keeps them.
type Sealed struct{ Sync, Preview []byte }

// Version identifies the settings of the sync.
func (s Sealed) Version() []byte {
	sum := sha256.Sum256(s.Sync)
	return sum[:]
}

// Exists reports whether the sync, or a draft of it, exists.
func (s *Sync) Exists() bool { return !s.Created.IsZero() }

// NotFound returns the error for a sync that does not exist.
func NotFound(name string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.SyncNotFound,
		Op:      "find sync",
		Subject: name,
		Message: "sync not found: " + namespace.Plain(name),
	}
}

// Shown returns the state that users see. A run is shown as ended only when its tasks exist.
func (s *Sync) Shown() *State {
	shown := s.State
	shown.Runs = slices.Clone(s.Runs)
	run := shown.Last()
	switch {
	case run == nil:
	case s.Work.Announce:
		run.Status = StatusRunning
		run.Finished = time.Time{}
	case !run.Status.Ended() && s.Work.Ending == "":
		shown.ShowPause(run)
	case s.yieldsToOtherDisk(run):
		run.Reason = request.ReasonOtherDisk
	}
	if run != nil && s.Work.Removing {
		run.Reason = reasonRemoving
		shown.NextRun = time.Time{}
	}
	return &shown
}

const reasonRemoving = "the sync is being removed"

// BeingRemoved reports whether a state from [Sync.Shown] belongs to a sync that has run, and whose
// removal is recorded.
func (s *State) BeingRemoved() bool { return s.Last() != nil && s.Last().Reason == reasonRemoving }

// Idle reports whether the sync has nothing to do before the next request, or before until if that
// is not zero.
func (s *Sync) Idle() (idle bool, until time.Time) {
	idle = s.activity == nil && !s.reportingSilence && s.nextAttempt.IsZero()
	return idle, cmp.Or(s.Expires(), earliest(s.scheduled(), s.silenceDue()))
}

// waits reports whether the active run, or else the next one, waits for a user.
func (s *Sync) waits() bool {
	next := s.AllowedRun + 1
	if active := s.Active(); active != nil {
		next = active.Number
	} else if s.Queued {
		next = s.QueuedRun
	}
	return s.isPaused(next) || s.Interrupted
}

// scheduled returns when the schedule starts the next run, zero for never.
func (s *Sync) scheduled() time.Time {
	if s.OnDemand || s.Paused || s.Work.Removing {
		return time.Time{}
	}
	return s.NextRun
}
