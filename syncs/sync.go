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

// Sync is the owner's in-memory state of a sync, updated by [Apply]. State, Work and Sealed are persisted, and may be
// written after any event. A sync that does not exist has a zero State.
type Sync struct {
	State
	Work   Work
	Sealed Sealed

	// Name is the sync's name. It is set even if the sync does not exist.
	Name string
	// OnDemand is true if the node runs for a single command. Such a node starts no scheduled runs, and runs from an
	// earlier process wait until a user resumes them.
	OnDemand bool

	// activity is the operation in progress, or nil.
	activity *activity
	// batchesPaused is true if the run is waiting for a user and its batches are paused.
	batchesPaused bool
	// nextAttempt is the time of the active run's next retry during an [Outage], or zero. A new owner retries
	// immediately.
	nextAttempt time.Time
	// idleRun is the number of a run that found nothing to do; see [machine.foundNothing].
	idleRun int64
	// plans counts the StartPlan effects.
	plans int64
	// alarm is the time of the last Wake effect, until its Tick arrives.
	alarm time.Time
	// counted holds the arrivals already reflected in LastArrival.
	counted tally
	// reportingSilence is true while a ReportSilence is in flight.
	reportingSilence bool
	// silenceHoldsRun is true if the pending ReportSilence may create an inbox event. The run stops until the report
	// completes, and then waits for that event like any other.
	silenceHoldsRun bool
	// deferredSilence is a missed deadline whose notifications were created but whose event is waiting for the batches
	// to finish.
	deferredSilence time.Time
}

// Work is the internal state that a sync's next owner needs to continue. It is not visible to users.
type Work struct {
	// Open lists the batches whose results are not in Done yet, in page order. A batch is recorded here before it is
	// created.
	Open []OpenBatch `record:"open"`
	// EndedBatches lists the ids of finished batches that must be deleted.
	EndedBatches []string `record:"spent"`
	// Done holds the run's leading pages that the current step has finished.
	Done plan.Table `record:"done"`
	// Source is the source at the run's pinned revision, or "" if it has no revisions.
	Source string `record:"source"`
	// Ending is the status that the run gets once its batches stop, or "" if the run is not being aborted.
	Ending Status `record:"ending"`
	// Announce is true if the tasks that report the last run may still have to be created.
	Announce bool `record:"announce"`
	// Approved is true if a user approved the active run's deletions.
	Approved bool `record:"approved"`
	// QueuedDryRun is true if the queued run is a dry run.
	QueuedDryRun bool `record:"queued_dry_run"`
	// Followed is true if the queued run was requested while the last run was unfinished. The queued run's report then
	// includes the last run's results.
	Followed bool `record:"followed"`
	// Outdated is true if the last run waited for a user, so its listing may be stale. That run does not count as a
	// success, and in a mirror the queued run creates the tasks for both.
	Outdated bool `record:"outdated"`
	// Removing is true while the sync is being deleted.
	Removing bool `record:"removing"`
}

// OpenBatch is a batch of the current step.
type OpenBatch struct {
	ID string `record:"id"`
	// Page is the index of the batch's page in the run's table.
	Page int64 `record:"page"`
	// Result is nil until the batch finishes.
	Result *plan.PageRef `record:"result"`
}

// batchIDs returns the ids of all batches that may exist.
func (w *Work) batchIDs() []string {
	ids := slices.Clone(w.EndedBatches)
	for _, b := range w.Open {
		if b.Result == nil {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// Sealed holds the encrypted settings of a sync and its preview. They are opaque to this package.
type Sealed struct{ Sync, Preview []byte }

// Version returns a hash that identifies the sync's settings.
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

// Shown returns the state as displayed to users. A run is shown as finished only after its tasks are created.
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

// BeingRemoved reports whether a state returned by [Sync.Shown] belongs to a sync that has run at least once and is
// marked for removal.
func (s *State) BeingRemoved() bool { return s.Last() != nil && s.Last().Reason == reasonRemoving }

// Idle reports whether the sync has nothing to do before the next request, or before until if that
// is not zero.
func (s *Sync) Idle() (idle bool, until time.Time) {
	idle = s.activity == nil && !s.reportingSilence && s.nextAttempt.IsZero()
	return idle, cmp.Or(s.Expires(), earliest(s.scheduled(), s.silenceDue()))
}

// waits reports whether the active run, or else the next run, is waiting for a user.
func (s *Sync) waits() bool {
	next := s.AllowedRun + 1
	if active := s.Active(); active != nil {
		next = active.Number
	} else if s.Queued {
		next = s.QueuedRun
	}
	return s.isPaused(next) || s.Interrupted
}

// scheduled returns the time of the next scheduled run, or zero for never.
func (s *Sync) scheduled() time.Time {
	if s.OnDemand || s.Paused || s.Work.Removing {
		return time.Time{}
	}
	return s.NextRun
}
