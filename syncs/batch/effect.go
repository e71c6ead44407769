package batch

import (
	"time"

	"godwit/syncs/plan"
)

// Effect is an action that Apply asks the caller to perform. Effects must be started in order. All effects after a
// Persist, including those from later events, wait until the record is written, and are dropped if another node has
// written the record instead.
type Effect interface{ effect() }

// Effects that update the batch's record or communicate with its parent sync.
type (
	// Persist writes the current state's Record.
	Persist struct{}
	// Remove removes the record. The response is Removed.
	Remove struct{}
	// WakeAt schedules a Tick for the given time, replacing any earlier request.
	WakeAt struct{ Time time.Time }
	// AskSync checks whether the sync still needs the batch. The response is SyncAnswered.
	AskSync struct{}
	// Announce notifies the sync that the batch finished, so that it need not wait for its next poll.
	Announce struct{}
	// Release allows the batch to move to another node. Its operations are stopped and its progress is saved.
	Release struct{}
)

// Effects that need the batch to themselves. They run one at a time, and never while files are being copied.
type (
	// ReadPlan loads the plan page that Record.Plan refers to. The response is PlanRead.
	ReadPlan struct{}
	// PauseTransfers pauses the transfers that exist and can be paused. The response is TransfersPaused.
	PauseTransfers struct{ IDs []string }
	// WriteResult removes the temporary files of the entries in Discard, pauses the transfers in Pause, and stores
	// Entries as a page. The response is ResultWritten.
	WriteResult struct {
		Discard []plan.Entry
		Pause   []string
		Entries []plan.Entry
	}
	// CleanUp removes the temporary files of the entries in Discard, and cancels and deletes Transfers. With
	// KeepPartial, it keeps transfers that a later batch can resume. The response is CleanedUp.
	CleanUp struct {
		Discard     []plan.Entry
		Transfers   []string
		KeepPartial bool
	}
	// Interrupt makes the running step return immediately.
	Interrupt struct{}
)

// Effects on files.
type (
	// RequestSlot asks the node's scheduler for permission to copy small files. Started is true if the batch has run
	// before. Size is the total size of the files, in bytes. The response is SlotGranted.
	RequestSlot struct {
		Started   bool
		Size      int64
		NotBefore time.Time
	}
	// ReleaseSlot releases the slot or cancels the pending slot request.
	ReleaseSlot struct{}
	// CopySmall executes the given small-file entries. Indexes holds their positions in the page. Interrupted is true
	// if an earlier attempt may have written some of them. The responses are SmallDone or LargeFound for each processed
	// entry, followed by SmallEnded.
	CopySmall struct {
		Entries     []plan.Entry
		Indexes     []int
		Interrupted bool
	}
	// StopSmall cancels the running CopySmall.
	StopSmall struct{}
	// ReportProgress tells the node's scheduler that the host is responding and how much work is left. Files is the
	// number of small files left, and Remaining is the number of bytes left out of Size. Left is the estimated time
	// remaining, and Estimated is true if it is based on finished files. If Movable is set, the batch may migrate to
	// another node, at the cost of rereading Unsaved bytes.
	ReportProgress struct {
		Files              int64
		Size, Remaining    int64
		Left               time.Duration
		Estimated, Movable bool
		Unsaved            int64
	}
	// HostFailed reports a host error. Wait is the delay that the host requested, or zero. Status is the response
	// status, or 0.
	HostFailed struct {
		Wait   time.Duration
		Status int
	}
	// CopyLarge creates or resumes an entry's transfer and watches it until it finishes. Begun is true if this batch
	// may have started the transfer earlier. The response is LargeEnded.
	CopyLarge struct {
		Index    int
		Entry    plan.Entry
		Transfer string
		Begun    bool
	}
	// StopLarge cancels a CopyLarge. The transfer itself keeps running.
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
