package completion

import (
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Events that represent commands. Apply may reject any of them.
type (
	// Join adds a member to the group. The caller acknowledges it to the transfer once the state is saved. Join is
	// idempotent.
	Join struct{ ID string }
	// Enable closes the group to new members and allows its task to run once the policy is met.
	Enable struct{}
	// Cancel stops an undecided group without running its task. TaskExists is set if the task already has a record,
	// which a former owner may have created just before crashing.
	Cancel struct{ TaskExists bool }
	// Delete removes the group. An open group with members requires Force.
	Delete struct{ Force bool }
	// SetDeadline replaces the deadline of an open group.
	SetDeadline struct{ Time time.Time }
)

// Events that represent notifications and responses to effects.
type (
	// Recovered reports that the state was loaded from its record.
	Recovered struct{}
	// Left reports that the record of a member is gone.
	Left struct{ ID string }
	// Ended reports that a member finished, along with its final phase.
	Ended struct {
		ID    string
		Phase transfer.Phase
	}
	// Retried reports that a failed member is being retried.
	Retried struct{ ID string }
	// MembersRead is the response to ReadMembers.
	MembersRead struct{ IDs []string }
	// Adopted is the response to Adopt for one member, even if that member is gone or could not be retried.
	Adopted struct{ ID string }
	// RollbacksChecked is the response to CheckRollbacks.
	RollbacksChecked struct{ LostWrites bool }
	// TaskCreated is the response to CreateTask, even if the task already existed.
	TaskCreated struct{}
	// Notified is the response to Notify.
	Notified struct{ Index int }
	// TaskEnded reports that the group's task succeeded or was abandoned because of Err. It is also the response to
	// AskTask.
	TaskEnded struct {
		Succeeded bool
		Err       *errcode.Error
	}
	// RetryCreated reports that a retry group was created for this group.
	RetryCreated struct{}
	// Tick reports that the timer set by the last WakeAt fired.
	Tick struct{}
)

func (Join) event()             {}
func (Enable) event()           {}
func (Cancel) event()           {}
func (Delete) event()           {}
func (SetDeadline) event()      {}
func (Recovered) event()        {}
func (Left) event()             {}
func (Ended) event()            {}
func (Retried) event()          {}
func (MembersRead) event()      {}
func (Adopted) event()          {}
func (RollbacksChecked) event() {}
func (TaskCreated) event()      {}
func (Notified) event()         {}
func (TaskEnded) event()        {}
func (RetryCreated) event()     {}
func (Tick) event()             {}

// Context holds the inputs to Apply that are not part of an event.
type Context struct {
	Now time.Time
	// TracksRollbacks is set if the caller can execute CheckRollbacks.
	TracksRollbacks bool
}
