package batch

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Context holds the inputs to Apply that accompany every event.
type Context struct {
	Now time.Time
	// Random is uniform in [0,1), for jitter.
	Random float64
	// Read is the number of bytes read so far by the most recent CopySmall.
	Read int64
}

// Requests from the sync. All are idempotent.
type (
	// Create creates the batch. If the batch exists and is paused, Create resumes it, with the new
	// settings unless Record.Spec is nil.
	Create struct{ Record Record }
	// Poll notifies the batch that its sync requested its status.
	Poll struct{}
	// Pause stops copying and pauses the transfers.
	Pause struct{}
	// Cancel finishes the batch and leaves its remaining entries pending.
	Cancel struct{}
	// Delete removes the batch. The request is complete when the batch no longer exists.
	Delete struct{}
)

// Notifications and responses to effects.
type (
	// Recovered reports that the batch was loaded from its record. If Held is set, the batch and its transfers stay
	// suspended until the next Create request.
	Recovered struct {
		Record Record
		Held   bool
	}
	// Tick is the timer event requested by WakeAt. Restriction explains why the node's network links or resources
	// currently prevent copying small files, or is "".
	Tick struct{ Restriction string }
	// PlanRead is the response to ReadPlan. Restriction is as in Tick.
	PlanRead struct {
		Entries     []plan.Entry
		Restriction string
		Err         *errcode.Error
	}
	// SlotGranted is the response to RequestSlot.
	SlotGranted struct{}
	// Preempted reports that the batch must give up its scheduler slot to another job.
	Preempted struct{}
	// Leaving reports that the node is stopping or the batch is moving to another node. The batch responds with
	// Release.
	Leaving struct{}
	// SmallDone reports the outcome of one CopySmall entry.
	SmallDone struct {
		Index int
		Entry plan.Entry
	}
	// LargeFound reports that a file passed to CopySmall must be copied by a separate transfer instead.
	LargeFound struct {
		Index int
		Entry plan.Entry
	}
	// SmallRetrying reports that some CopySmall entries are waiting to be retried.
	SmallRetrying struct{ Reason string }
	// SmallEnded is the last response to CopySmall. Err, if set, is an error that affects the whole run rather than a
	// single file.
	SmallEnded struct {
		Stopped bool
		Err     *errcode.Error
		// Unsent is true if local files were read, but the attempt did not reach the destination.
		Unsent bool
	}
	// LargeProgress reports how many bytes a CopyLarge has copied and, if it is waiting, the reason.
	LargeProgress struct {
		Index  int
		Done   int64
		Reason string
		// Failing is true if the transfer has made no progress since its last error.
		Failing bool
		// Delayed is true if the transfer has been delayed since it was submitted.
		Delayed bool
	}
	// LargeEnded is the last response to CopyLarge. Entry is still pending if the copy was stopped or Err is set. Err
	// affects the whole run. Exhausted is true if the transfer used all its retries on that error. Internal is true if
	// the error is a state store or node outage.
	LargeEnded struct {
		Index     int
		Entry     plan.Entry
		Err       *errcode.Error
		Exhausted bool
		Internal  bool
		// Transferred is the number of bytes that the transfer moved while it was watched.
		Transferred int64
	}
	// TransfersPaused is the response to PauseTransfers.
	TransfersPaused struct{}
	// ResultWritten is the response to WriteResult.
	ResultWritten struct {
		Page plan.PageRef
		Err  *errcode.Error
	}
	// CleanedUp is the response to CleanUp.
	CleanedUp struct{}
	// Removed is the response to Remove.
	Removed struct{}
	// SyncAnswered is the response to AskSync. Err is nil if the sync still needs the batch.
	SyncAnswered struct{ Err *errcode.Error }
)

func (Create) event()          {}
func (Poll) event()            {}
func (Pause) event()           {}
func (Cancel) event()          {}
func (Delete) event()          {}
func (Recovered) event()       {}
func (Tick) event()            {}
func (PlanRead) event()        {}
func (SlotGranted) event()     {}
func (Preempted) event()       {}
func (Leaving) event()         {}
func (SmallDone) event()       {}
func (LargeFound) event()      {}
func (SmallRetrying) event()   {}
func (SmallEnded) event()      {}
func (LargeProgress) event()   {}
func (LargeEnded) event()      {}
func (TransfersPaused) event() {}
func (ResultWritten) event()   {}
func (CleanedUp) event()       {}
func (Removed) event()         {}
func (SyncAnswered) event()    {}
