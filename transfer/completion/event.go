package completion

import (
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Commands. Each may be refused, see Apply.
type (
	// Join adds a member. The caller responds to the transfer once the record is written. Joining
	// again changes nothing.
	Join struct{ ID string }
	// Enable closes the group for new members and lets it fire.
	Enable struct{}
	// Cancel ends an undecided group without its task. TaskExists means that the task has a record, which a former
	// owner may have created just before it crashed.
	Cancel struct{ TaskExists bool }
	// Delete removes the group. An open group with members requires Force.
	Delete struct{ Force bool }
	// SetDeadline replaces the deadline of an open group.
	SetDeadline struct{ Time time.Time }
)

// Reports.
type (
	// Recovered reports that the state was loaded from its record.
	Recovered struct{}
	// Left reports that the record of a member is gone.
	Left struct{ ID string }
	// Ended reports that a member has ended, and in which phase.
	Ended struct {
		ID    string
		Phase transfer.Phase
	}
	// Retried reports that a failed member is retried.
	Retried struct{ ID string }
	// MembersRead answers ReadMembers.
	MembersRead struct{ IDs []string }
	// Adopted answers Adopt for one member, even if that member is gone or could not be retried.
	Adopted struct{ ID string }
	// TaskCreated answers CreateTask, also if the task existed before.
	TaskCreated struct{}
	// Notified answers Notify.
	Notified struct{ Index int }
	// TaskEnded reports that the group's task has succeeded, or was abandoned because of Err. It is
	// also the response to AskTask.
	TaskEnded struct {
		Succeeded bool
		Err       *errcode.Error
	}
	// RetryCreated reports that the group which retries this group exists.
	RetryCreated struct{}
	// Tick reports that the time of the last WakeAt has come.
	Tick struct{}
)

func (Join) event()         {}
func (Enable) event()       {}
func (Cancel) event()       {}
func (Delete) event()       {}
func (SetDeadline) event()  {}
func (Recovered) event()    {}
func (Left) event()         {}
func (Ended) event()        {}
func (Retried) event()      {}
func (MembersRead) event()  {}
func (Adopted) event()      {}
func (TaskCreated) event()  {}
func (Notified) event()     {}
func (TaskEnded) event()    {}
func (RetryCreated) event() {}
func (Tick) event()         {}

// Context has the inputs of Apply that are not part of an event.
type Context struct{ Now time.Time }
