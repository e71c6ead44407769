package syncs

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Sync is the in-memory state of a sync on the node that owns it, and is updated by [Apply]. State, Work and Sealed are
// persisted, and may be written after any event. A sync that does not exist has a zero State.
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
	// nextAttempt is the time of the active run's next retry during an [Outage], or zero. It is not persisted, so a
	// node that takes over retries immediately.
	nextAttempt time.Time
	// transferred is the number of bytes that batches transferred since the last failed attempt or progress.
	transferred int64
	// idleRun is the number of a run that found nothing to do; see [machine.foundNothing].
	idleRun int64
	// plans is the number of planning attempts started so far; see [StartPlan].
	plans int64
	// alarm is the time requested by the last Wake effect. It is cleared when the corresponding Tick arrives.
	alarm time.Time
	// counted is the number of delivered files as of the last update of LastArrival. A higher count means that new
	// files have arrived.
	counted tally
	// reportingSilence is true while a ReportSilence is in flight.
	reportingSilence bool
	// silenceHoldsRun is true if a missed --expect-every deadline is being reported with a notification that a move has
	// to wait for. The run pauses until the ReportSilence completes, and then waits for that notification like any
	// other.
	silenceHoldsRun bool
	// deferredSilence is a missed --expect-every deadline that is only partly reported, or zero. The event for the
	// sync's webhook or command is held back until the running batches finish.
	deferredSilence time.Time
}

// Work is the internal state that another node needs in order to take over a sync. It is not visible to users.
type Work struct {
	// Open lists the batches whose results are not in Done yet, in page order. A batch is recorded here before it is
	// created.
	Open []OpenBatch `record:"open"`
	// EndedBatches lists the ids of finished batches that must be deleted.
	EndedBatches []string `record:"spent"`
	// Done holds the results of the current step so far, for a contiguous prefix of the run's pages.
	Done plan.Table `record:"done"`
	// Source is the source pinned to the revision that the run reads, or "" if it has no revisions.
	Source string `record:"source"`
	// Ending is the status that the run will have once its batches stop, or "" if the run is not being aborted.
	Ending Status `record:"ending"`
	// Announce is true if the notifications for the last run may not have been created yet.
	Announce bool `record:"announce"`
	// Approved is true if a user approved the active run's deletions.
	Approved bool `record:"approved"`
	// QueuedDryRun is true if the queued run is a dry run.
	QueuedDryRun bool `record:"queued_dry_run"`
	// Followed is true if the queued run was requested while the last run was unfinished. The queued run's report then
	// includes the last run's results.
	Followed bool `record:"followed"`
	// Outdated is true if the last run had to wait for a user, so its listing may be stale. Such a run does not count
	// as a success. For a mirror, the queued run sends the notifications for both.
	Outdated bool `record:"outdated"`
	// Removing is true while the sync is being deleted.
	Removing bool `record:"removing"`
}

// OpenBatch describes a batch of the current step whose results are not in Work.Done yet. The batch may already have
// finished.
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

// Exists reports whether the sync exists, even if only as a draft that holds a dry run.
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

// Shown returns the state as displayed to users. A run is not shown as finished until the tasks that report its result
// have been created.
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

// BeingRemoved reports whether the sync is marked for removal and has run at least once. s must be a state returned by
// [Sync.Shown].
func (s *State) BeingRemoved() bool { return s.Last() != nil && s.Last().Reason == reasonRemoving }

// Idle reports whether the sync has no work in progress. If until is nonzero, it is the time at which the sync next has
// work to do without receiving a request.
func (s *Sync) Idle() (idle bool, until time.Time) {
	idle = s.activity == nil && !s.reportingSilence && s.nextAttempt.IsZero()
	return idle, cmp.Or(s.Expires(), clock.Earliest(s.scheduled(), s.silenceDue()))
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

// scheduled returns the time of the next scheduled run, or the zero time if there is none.
func (s *Sync) scheduled() time.Time {
	if s.OnDemand || s.Paused || s.Work.Removing {
		return time.Time{}
	}
	return s.NextRun
}
