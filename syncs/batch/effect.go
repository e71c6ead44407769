package batch

import (
	"time"

	"godwit/syncs/plan"
)

// Effect is an output of Apply: an action that the caller must start, in order. Effects after a
// Persist wait until the record is written, including those of later events, and are dropped if
// another owner has written it.
type Effect interface{ effect() }

// Effects on the record and the sync.
type (
	// Persist writes the Record of the latest state.
	Persist struct{}
	// Remove removes the record. Answered by Removed.
	Remove struct{}
	// WakeAt requests a Tick at this time, and replaces an earlier request.
	WakeAt struct{ Time time.Time }
	// AskSync asks the sync whether it needs the batch. Answered by SyncAnswered.
	AskSync struct{}
	// Announce tells the sync that the batch has ended, so that it need not wait for its next poll.
	Announce struct{}
	// Release lets the batch move to another node: its work has stopped, and its progress is recorded.
	Release struct{}
)

// Steps. One runs at a time, and never while files are copied.
type (
	// ReadPlan reads the page Record.Plan. Answered by PlanRead.
	ReadPlan struct{}
	// PauseTransfers pauses the transfers that exist and can be paused. Answered by TransfersPaused.
	PauseTransfers struct{ IDs []string }
	// WriteResult removes the temporary files of the entries in Discard, pauses the transfers in
	// Pause, and stores Entries as a page. Answered by ResultWritten.
	WriteResult struct {
		Discard []plan.Entry
		Pause   []string
		Entries []plan.Entry
	}
	// CleanUp removes the temporary files of the entries in Discard, and cancels and deletes
	// Transfers. With KeepPartial, transfers that a later batch can resume stay. Answered by
	// CleanedUp.
	CleanUp struct {
		Discard     []plan.Entry
		Transfers   []string
		KeepPartial bool
	}
	// Interrupt makes the running step respond at once.
	Interrupt struct{}
)

// Effects on files.
type (
	// RequestSlot requests a slot for small files. Started means that the batch has worked before.
	// Size is that of the files, in bytes. Answered by SlotGranted.
	RequestSlot struct {
		Started   bool
		Size      int64
		NotBefore time.Time
	}
	// ReleaseSlot frees the slot, or withdraws the request for it.
	ReleaseSlot struct{}
	// CopySmall executes entries. Indexes has their positions in the page, and Interrupted means that
	// an earlier attempt may have written some of them. Answered by SmallDone or LargeFound for each
	// entry that it gets to, and then by SmallEnded.
	CopySmall struct {
		Entries     []plan.Entry
		Indexes     []int
		Interrupted bool
	}
	// StopSmall makes CopySmall end soon.
	StopSmall struct{}
	// ReportProgress tells the giver of the slot that the host responds, and how much is left: Files
	// small files, and Remaining of Size bytes. Left estimates their duration; Estimated means that
	// finished files support the estimate. If Movable, another node may go on, and reads Unsaved bytes again.
	ReportProgress struct {
		Files              int64
		Size, Remaining    int64
		Left               time.Duration
		Estimated, Movable bool
		Unsaved            int64
	}
	// HostFailed reports an error of the host, which has asked work to pause for Wait, if that
	// is not zero. Status is that of its response, or 0.
	HostFailed struct {
		Wait   time.Duration
		Status int
	}
	// CopyLarge creates or resumes the transfer of an entry, and follows it to its end. Begun means
	// that this batch may have started the transfer before. Answered by LargeEnded.
	CopyLarge struct {
		Index    int
		Entry    plan.Entry
		Transfer string
		Begun    bool
	}
	// StopLarge makes a CopyLarge end soon. Its transfer continues.
	StopLarge struct{ Index int }
)

func (Persist) effect()        {}
func (Remove) effect()         {}
func (WakeAt) effect()         {}
func (AskSync) effect()        {}
func (Announce) effect()       {}
func (Release) effect()        {}
func (ReadPlan) effect()       {}
func (PauseTransfers) effect() {}
func (WriteResult) effect()    {}
func (CleanUp) effect()        {}
func (Interrupt) effect()      {}
func (RequestSlot) effect()    {}
func (ReleaseSlot) effect()    {}
func (CopySmall) effect()      {}
func (StopSmall) effect()      {}
func (ReportProgress) effect() {}
func (HostFailed) effect()     {}
func (CopyLarge) effect()      {}
func (StopLarge) effect()      {}
