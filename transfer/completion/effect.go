package completion

import (
	"time"

	"godwit/transfer/task"
)

// Effect is an action that Apply returns for the caller to execute. Effects must be executed in order. Those after a
// Persist wait until the state is saved, and are dropped if another node saved it first. An effect that gets no
// response is repeated, so each may be executed more than once.
type Effect interface{ effect() }

// Effects returned by Apply.
type (
	// Persist writes the record.
	Persist struct{}
	// ReadMembers loads the members stored outside the group's own record. The response is MembersRead.
	ReadMembers struct{}
	// StartMembers starts the named members that are idle.
	StartMembers struct{ IDs []string }
	// CheckMembers reads the phases of all members. The caller responds with Ended for each finished member, Left for
	// each member whose record is gone, and Retried for each failed member that is running again.
	CheckMembers struct{}
	// CancelMembers cancels the listed members that have not finished.
	CancelMembers struct{ IDs []string }
	// Adopt moves members from the group From to this group and retries the failed ones. The response is one Adopted
	// per member.
	Adopt struct {
		IDs  []string
		From string
	}
	// CheckRollbacks asks whether the state store lost writes while the group was open. The response is
	// RollbacksChecked.
	CheckRollbacks struct{}
	// CreateTask creates the group's task unless a task with this ID exists. The response is TaskCreated.
	CreateTask struct {
		ID   string
		Spec task.Spec
	}
	// AskTask checks whether the task has finished. If so, the response is TaskEnded, with the error task.not_found if
	// the task no longer exists.
	AskTask struct{ ID string }
	// Notify creates a task that sends a notification of the outcome, unless a task with this ID exists. Index is an
	// index into Spec.Notifications, or len(Spec.Notifications) for the failure webhook event. The response is
	// Notified.
	Notify struct {
		Index int
		ID    string
		Spec  task.Spec
	}
	// WakeAt schedules a Tick for Time, replacing any earlier request. A zero Time cancels it.
	WakeAt struct{ Time time.Time }
	// Remove removes the record.
	Remove struct{}
)

func (Persist) effect()        {}
func (ReadMembers) effect()    {}
func (StartMembers) effect()   {}
func (CheckMembers) effect()   {}
func (CancelMembers) effect()  {}
func (Adopt) effect()          {}
func (CheckRollbacks) effect() {}
func (CreateTask) effect()     {}
func (AskTask) effect()        {}
func (Notify) effect()         {}
func (WakeAt) effect()         {}
func (Remove) effect()         {}
