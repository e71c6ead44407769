package batch

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Context has the inputs of Apply that come with every event.
type Context struct {
	Now time.Time
	// Random is uniform in [0,1), for jitter.
	Random float64
	// Read is the number of bytes that the last CopySmall has read so far.
	Read int64
}

// Requests of the sync. Each may be repeated.
type (
	// Create creates the batch. If the batch exists and is paused, Create resumes it, with the new
	// settings unless Record.Spec is nil.
	Create struct{ Record Record }
	// Poll tells the batch that its sync has asked for its status.
	Poll struct{}
	// Pause stops the work and pauses the transfers.
	Pause struct{}
	// Cancel ends the batch, and leaves its remaining entries pending.
	Cancel struct{}
	// Delete removes the batch. The request is complete when the batch no longer exists.
	Delete struct{}
)

// Reports.
type (
	// Recovered reports that the record was loaded. With Held, the batch and its transfers wait for
	// a Create.
	Recovered struct {
		Record Record
		Held   bool
	}
	// Tick reports that the time of WakeAt has come. Restriction is why the node's links or
	// resources allow no small files now, or "".
	Tick struct{ Restriction string }
	// PlanRead answers ReadPlan. Restriction is as in Tick.
	PlanRead struct {
		Entries     []plan.Entry
		Restriction string
		Err         *errcode.Error
	}
	// SlotGranted answers RequestSlot.
	SlotGranted struct{}
	// Preempted reports that other work needs the slot.
	Preempted struct{}
	// Leaving reports that the node stops, or that the batch moves to another node. Answered by Release.
	Leaving struct{}
	// SmallDone reports the outcome of an entry of CopySmall.
	SmallDone struct {
		Index int
		Entry plan.Entry
	}
	// LargeFound reports that an entry of CopySmall needs a transfer.
	LargeFound struct {
		Index int
		Entry plan.Entry
	}
	// SmallRetrying reports that entries of CopySmall wait for another attempt.
	SmallRetrying struct{ Reason string }
	// SmallEnded is the last response to CopySmall. Err affects the whole run.
	SmallEnded struct {
		Stopped bool
		Err     *errcode.Error
	}
	// LargeProgress reports how many bytes a CopyLarge has copied, and why it waits.
	LargeProgress struct {
		Index  int
		Done   int64
		Reason string
		// Failing means that the transfer has made no progress since an error.
		Failing bool
		// Delayed is that of the transfer's order.
		Delayed bool
	}
	// LargeEnded is the last response to CopyLarge. Entry is still pending if the work was stopped,
	// or if there is an Err, which affects the whole run. Exhausted means that the transfer has
	// already used all retries for that error, and Internal that the error is an outage of the state
	// store or of a node.
	LargeEnded struct {
		Index     int
		Entry     plan.Entry
		Err       *errcode.Error
		Exhausted bool
		Internal  bool
	}
	// TransfersPaused answers PauseTransfers.
	TransfersPaused struct{}
	// ResultWritten answers WriteResult.
	ResultWritten struct {
		Page plan.PageRef
		Err  *errcode.Error
	}
	// CleanedUp answers CleanUp.
	CleanedUp struct{}
	// Removed answers Remove.
	Removed struct{}
	// SyncAnswered answers AskSync. Err is nil if the sync needs the batch.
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
