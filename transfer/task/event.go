package task

import "time"

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// The events.
type (
	// Recovered reports that the state was loaded from its record, which may be out of date.
	Recovered struct{}
	// Due reports that the time of a Wait has come.
	Due struct{}
	// Permitted is the response to AwaitPermit.
	Permitted struct{}
	// Delivered is the response to the Deliver with the same number. For a task of the kind Submit,
	// Submitted lists the ids of the transfers created so far.
	Delivered struct {
		Number    int
		Attempt   Attempt
		Submitted []string
	}
	// Interrupted is the response to Deliver if the attempt was stopped because the node is
	// stopping or is handing the task over.
	Interrupted struct {
		Number  int
		Attempt Attempt
	}
	// Redeliver delivers an ended task again, or a pending task immediately.
	Redeliver struct{}
	// TryAgain makes an extra attempt at a task that has failed, because other work waits for it. The plan stays
	// as it is.
	TryAgain struct{}
	// Update changes how the webhook is called. Fields that are set replace those of the task.
	Update struct{ Spec Spec }
	// Cancel abandons the task.
	Cancel struct{}
)

func (Recovered) event()   {}
func (Due) event()         {}
func (Permitted) event()   {}
func (Delivered) event()   {}
func (Interrupted) event() {}
func (Redeliver) event()   {}
func (TryAgain) event()    {}
func (Update) event()      {}
func (Cancel) event()      {}

// Effect is an output of Apply: an action that the caller must execute. Effects are executed in
// order. Effects after a Persist wait until the record is written, and are dropped if another owner
// has written it.
type Effect interface{ effect() }

// The effects.
type (
	// Persist writes the record.
	Persist struct{}
	// Deliver starts the attempt with this number. Answered by Delivered or Interrupted.
	Deliver struct{ Number int }
	// Stop stops the current attempt. It needs no response.
	Stop struct{}
	// Wait requests Due at a time. A later Wait replaces it.
	Wait struct{ Until time.Time }
	// AwaitPermit requests Permitted as soon as an attempt may start. A later Deliver cancels it.
	AwaitPermit struct{}
	// Report reports the end of the task to the transfer or group that triggered it. It may come
	// twice.
	Report struct{}
)

func (Persist) effect()     {}
func (Deliver) effect()     {}
func (Stop) effect()        {}
func (Wait) effect()        {}
func (AwaitPermit) effect() {}
func (Report) effect()      {}

// Context has the inputs of Apply that are not part of an event.
type Context struct {
	Now time.Time
	// Node is the name of this node, for the history.
	Node string
	// Random is uniform in [0,1), for jitter.
	Random float64
	// Leaving means that the task is about to get another owner, who makes the next attempt.
	Leaving bool
	// Throttled means that the node is at its limit of concurrent attempts for the task's command or host.
	Throttled bool
}
