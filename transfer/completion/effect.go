package completion

import (
	"time"

	"godwit/transfer/task"
)

// Effect is an output of Apply: an action that the caller must execute, in order. Effects after a
// Persist wait until the record is written, and are dropped if another owner has written it. An
// effect without a response is repeated, so each may occur several times.
type Effect interface{ effect() }

// The effects.
type (
	// Persist writes the record.
	Persist struct{}
	// ReadMembers reads the members that are not in the group's own record. Answered by
	// MembersRead.
	ReadMembers struct{}
	// StartMembers starts the named members that are idle.
	StartMembers struct{ IDs []string }
	// CheckMembers reads the phases of all members. The caller responds with Ended for each member
	// that has ended, with Left for each member whose record is gone, and with Retried for each
	// failed member that is running again.
	CheckMembers struct{}
	// CancelMembers cancels the named members that have not ended.
	CancelMembers struct{ IDs []string }
	// Adopt moves members of the group From to this group, and retries the failed ones. Answered by
	// Adopted for each.
	Adopt struct {
		IDs  []string
		From string
	}
	// CreateTask creates the group's task if there is none with this id. Answered
	// by TaskCreated.
	CreateTask struct {
		ID   string
		Spec task.Spec
	}
	// AskTask asks whether the task has ended. If it has, the response is TaskEnded, with the error
	// task.not_found if the task no longer exists.
	AskTask struct{ ID string }
	// Notify creates a task that sends a notification of the outcome, if there is none with this
	// id. Index is its index in Spec.Notifications, or their number for the event about a failure.
	// Answered by Notified.
	Notify struct {
		Index int
		ID    string
		Spec  task.Spec
	}
	// WakeAt requests a Tick at this time, and replaces an earlier request; zero for none.
	WakeAt struct{ Time time.Time }
	// Remove removes the record.
	Remove struct{}
)

func (Persist) effect()       {}
func (ReadMembers) effect()   {}
func (StartMembers) effect()  {}
func (CheckMembers) effect()  {}
func (CancelMembers) effect() {}
func (Adopt) effect()         {}
func (CreateTask) effect()    {}
func (AskTask) effect()       {}
func (Notify) effect()        {}
func (WakeAt) effect()        {}
func (Remove) effect()        {}
