package batch

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Record is the persisted part of a batch.
type Record struct {
	ID string
	// Spec holds the sync's settings, including secrets. Sealed is its encrypted, stored form.
	Spec   *plan.Spec
	Sealed []byte
	// Run is the number of the sync run that the batch belongs to, and Plan refers to the page of entries to execute.
	Run  int64
	Plan plan.PageRef
	// Deletes is true if the batch executes the page's deletions instead of its other actions.
	Deletes bool
	Created time.Time

	Paused, Canceled bool
	// Finished holds the executed entries, in any order. It is cleared when the batch finishes.
	Finished []plan.Entry
	// Transfers lists the ids of the transfers that the batch may have created.
	Transfers []string
	// Result refers to the stored outcomes, and is nil until the batch finishes. If some entries are still pending and
	// the batch was not canceled, Err explains why.
	Result *plan.PageRef
	Err    *errcode.Error
}

// State is the state of a batch. The zero value is a batch that does not exist.
type State struct {
	Record
	// entries is nil before the plan is read and after the batch finishes. counts holds the totals for all of the
	// batch's entries.
	entries []plan.Entry
	counts  plan.Counts
	// interrupted is true if an attempt may have left temporary or unrecorded files.
	interrupted bool
	// held is true if an earlier process left the batch unfinished and no command has resumed it.
	held bool
	// parked is true once a stopped batch has finished pausing its transfers.
	parked   bool
	deleting bool
	// leaving is true if the node is stopping or the batch is migrating. No new operations are started.
	leaving bool

	step  step
	small attempt
	// large holds the pending entries that need a transfer, by index.
	large map[int]*largeFile
	// restriction is the reason the node's network links or resources currently block small files, or "".
	restriction string
	// transferred counts the bytes of the attempts and transfers that have stopped.
	transferred int64

	problem    problem
	checkpoint checkpoint
	contact    contact
}

// step is an operation that runs exclusively: the batch does nothing else at the same time.
type step uint8

const (
	noStep step = iota
	readingPlan
	pausingTransfers
	writingResult
	// removing is the step that deletes the batch. It cannot be interrupted.
	removing
)

// problem is an error that affects the whole run.
type problem struct {
	err *errcode.Error
	// failures counts the errors since the last finished file.
	failures int
	// notBefore is the time of the next retry, unless the batch gave up.
	notBefore time.Time
	givenUp   bool
}

// checkpoint describes the last write of the record.
type checkpoint struct {
	time time.Time
	// finished is the length of Record.Finished when the record was last written.
	finished int
}

// contact tracks a batch's communication with its sync.
type contact struct {
	// last is the time of the sync's last request or response.
	last time.Time
	// asking is true while an AskSync is in flight. needed is true if the sync confirmed that it needs the batch and
	// has sent nothing since.
	asking, needed bool
}

// Exists reports whether the batch was created and not yet deleted.
func (s *State) Exists() bool { return s.Spec != nil }

func (s *State) ended() bool { return s.Result != nil }

// waitsForResume reports whether the batch is suspended until a request resumes it.
func (s *State) waitsForResume() bool { return !s.ended() && (s.held || s.Paused) }

// remaining returns the number of entries that the batch has yet to execute.
func (s *State) remaining() int64 {
	if s.Deletes {
		return s.counts.Deletable.Files
	}
	return s.counts.Pending.Files + s.counts.Removing
}

// remainingSmall returns how many of the remaining entries have no transfer.
func (s *State) remainingSmall() int64 { return s.remaining() - int64(len(s.large)) }

// Idle reports whether the batch has nothing to do until the next request arrives or, if until is not zero, until that
// time. An idle batch may be evicted from memory and later reloaded from its record.
func (s *State) Idle(now time.Time) (idle bool, until time.Time) {
	if !s.Exists() {
		return true, time.Time{}
	}
	resting := s.ended() || (s.waitsForResume() && s.parked && !s.Canceled)
	return resting && s.contact.needed && s.step == noStep && !s.deleting, now.Add(orphanRecheck)
}

// Status is the status that a batch reports to its sync.
type Status struct {
	Counts plan.Counts
	// InFlight is the number of bytes copied so far for pending entries.
	InFlight int64
	// Current is the path of a file that is being copied, or "".
	Current string
	// Reason is the reason the batch is waiting, or "" while it is running.
	Reason string
	Paused bool
	// Failing is true if a copy attempt failed and the file is waiting for a retry.
	Failing bool
	// Delayed is true if the batch has been delayed since it was submitted.
	Delayed bool
	// Result is nil until the batch finishes. Err is the error that ended the batch, or the error it is waiting to
	// retry.
	Result *plan.PageRef
	Err    *errcode.Error
	// Transferred is the number of bytes that a finished batch transferred, in failed attempts too.
	Transferred int64
}

// current returns the path of the first file being copied, or "". Small files are started in order.
func (s *State) current() string {
	for i := range s.entries {
		running := s.small.running()
		if f := s.large[i]; f != nil {
			running = f.running && f.done > 0
		}
		if running && s.entries[i].Action == plan.Copy {
			return s.entries[i].Path
		}
	}
	return ""
}

// Status returns the status of the batch, which must exist. The read parameter is the value of [Context.Read], and sent
// limits how many bytes of the pending small files are reported as in flight.
func (s *State) Status(read, sent int64) Status {
	if s.ended() {
		return Status{Counts: s.counts, Delayed: s.Spec.Submission.Delayed, Result: s.Result, Err: s.Err, Transferred: s.transferred}
	}
	status := Status{Counts: s.counts, Paused: s.waitsForResume(), Delayed: s.Spec.Submission.Delayed, Err: s.problem.err}
	if status.Paused {
		return status
	}
	status.Failing = s.problem.err != nil || s.small.retrying != ""
	working := s.small.running()
	inFlight := min(s.small.inFlight(read), sent)
	for _, f := range s.large {
		inFlight += f.done
		if f.running {
			status.Failing = status.Failing || f.failing
			working = working || f.reason == ""
		}
		status.Reason = max(status.Reason, f.reason) // pick one deterministically
	}
	status.Current = s.current()
	status.InFlight = min(inFlight, s.counts.Pending.Bytes)
	switch {
	case s.problem.err != nil:
		status.Reason = plan.RetryReason("the files", s.problem.err)
	case s.restricted():
		status.Reason = s.restriction
	case s.small.retrying != "":
		status.Reason = s.small.retrying
	case working:
		status.Reason = ""
	}
	return status
}
