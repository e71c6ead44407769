package batch

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Record is the part of a batch that is stored.
type Record struct {
	ID string
	// Spec has the settings of the sync, with secrets. Sealed is its stored form.
	Spec   *plan.Spec
	Sealed []byte
	// Run is the number of the sync's run, and Plan is the page to execute.
	Run  int64
	Plan plan.PageRef
	// Deletes means that the batch executes the deletions of its page instead of the other actions.
	Deletes bool
	Created time.Time

	Paused, Canceled bool
	// Finished has the entries that the batch has executed, in any order, until the batch ends.
	Finished []plan.Entry
	// Transfers has the ids of the transfers that the batch may have created.
	Transfers []string
	// Result is the page with the outcomes; nil until the batch has ended. Err is why that page has
	// pending entries, unless the batch was canceled.
	Result *plan.PageRef
	Err    *errcode.Error
}

// State is the state of a batch. The zero value is a batch that does not exist.
type State struct {
	Record
	// entries is nil until the plan is read, and after the end. counts covers the whole page.
	entries []plan.Entry
	counts  plan.Counts
	// interrupted means that an attempt may have left temporary or unrecorded files.
	interrupted bool
	// held means that an earlier process left the batch unfinished, and no command has resumed it.
	held bool
	// parked means that the transfers have been paused.
	parked   bool
	deleting bool
	// leaving means that the node stops or the batch moves away, so the batch starts nothing here.
	leaving bool

	step  step
	small attempt
	// large has the pending entries that need a transfer, by index.
	large map[int]*largeFile
	// restriction is why the node's links or resources allow no small files now, or "".
	restriction string

	problem    problem
	checkpoint checkpoint
	contact    contact
}

// step is work that excludes all other work of the batch.
type step uint8

const (
	noStep step = iota
	readingPlan
	pausingTransfers
	writingResult
	// removing lasts until the batch is gone, and cannot be interrupted.
	removing
)

// problem is an error that affects the whole run.
type problem struct {
	err *errcode.Error
	// failures counts the errors since a file last ended.
	failures int
	// notBefore is when the batch tries again, unless it has given up.
	notBefore time.Time
	givenUp   bool
}

// checkpoint describes the last write of the record.
type checkpoint struct {
	time time.Time
	// finished is the length of Record.Finished at that time.
	finished int
}

// contact is what a batch knows about its sync.
type contact struct {
	// last is the time of the sync's last request or response.
	last time.Time
	// asking means that the sync is being asked whether it needs the batch. needed means that the
	// sync has confirmed this, and has sent nothing since.
	asking, needed bool
}

// Exists reports whether the batch was created and is not gone.
func (s *State) Exists() bool { return s.Spec != nil }

func (s *State) ended() bool { return s.Result != nil }

// waitsForResume reports whether only a request lets the batch continue.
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

// Idle reports whether the batch needs no events before the next request, or before until if that
// is not zero. An idle batch may be dropped from memory and recovered from its record.
func (s *State) Idle(now time.Time) (idle bool, until time.Time) {
	if !s.Exists() {
		return true, time.Time{}
	}
	resting := s.ended() || (s.waitsForResume() && s.parked && !s.Canceled)
	return resting && s.contact.needed && s.step == noStep && !s.deleting, now.Add(orphanRecheck)
}

// Status is what a batch tells its sync.
type Status struct {
	Counts plan.Counts
	// InFlight is the number of bytes of pending entries that have been copied.
	InFlight int64
	// Current is the path of a file that is being copied, or "".
	Current string
	// Reason is why the batch waits; "" while it works.
	Reason string
	Paused bool
	// Failing means that an attempt to copy a file has failed, and that the file waits for another.
	Failing bool
	// Delayed is that of the order with which the batch works.
	Delayed bool
	// Result is nil until the batch has ended. Err is the error that has ended the batch, or after
	// which the batch waits.
	Result *plan.PageRef
	Err    *errcode.Error
}

// current returns the path of the first file that is being copied, or "". Small files begin in order.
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

// Status returns the status of a batch that exists. The argument read is [Context.Read]. At most sent bytes of the
// pending small files count as in flight.
func (s *State) Status(read, sent int64) Status {
	if s.ended() {
		return Status{Counts: s.counts, Delayed: s.Spec.Submission.Delayed, Result: s.Result, Err: s.Err}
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
		status.Failing = status.Failing || (f.running && f.failing)
		working = working || (f.running && f.reason == "")
		status.Reason = max(status.Reason, f.reason) // any reason, but always the same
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
