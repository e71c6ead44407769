package task

import "time"

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Events accepted by Apply.
type (
	// Recovered reports that the state was loaded from its record, which may be out of date.
	Recovered struct{}
	// Due reports that the timer set by Wait fired.
	Due struct{}
	// Permitted is the response to AwaitPermit.
	Permitted struct{}
	// Delivered is the response to the Deliver effect with the same Number. For a Submit task, Submitted lists the IDs
	// of the transfers created so far.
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
	// Redeliver delivers a finished task again, or a pending task immediately.
	Redeliver struct{}
	// TryAgain makes an extra attempt at a failed task because another job is waiting for it. The retry schedule is
	// unchanged.
	TryAgain struct{}
	// Insist is like TryAgain, but on behalf of a user, so it also repeats a task that failed permanently.
	Insist struct{}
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
func (Insist) event()      {}
func (Update) event()      {}
func (Cancel) event()      {}

// Effect is an action that Apply returns for the caller to execute. Effects must be executed in order. Those after a
// Persist wait until the state is saved, and are dropped if another node saved it first.
type Effect interface{ effect() }

// Effects returned by Apply.
type (
	// Persist writes the record.
	Persist struct{}
	// Deliver starts the attempt with this number. The response is Delivered or Interrupted.
	Deliver struct{ Number int }
	// Stop stops the current attempt. It needs no response.
	Stop struct{}
	// Wait schedules a Due event for Until. A later Wait replaces it.
	Wait struct{ Until time.Time }
	// AwaitPermit requests a Permitted event as soon as an attempt is allowed to start. A later Deliver cancels the
	// request.
	AwaitPermit struct{}
	// Report tells the transfer or group that triggered the task that the task has finished. It may be sent more than
	// once.
	Report struct{}
)

func (Persist) effect()     {}
func (Deliver) effect()     {}
func (Stop) effect()        {}
func (Wait) effect()        {}
func (AwaitPermit) effect() {}
func (Report) effect()      {}

// Context holds the inputs to Apply that are not part of an event.
type Context struct {
	Now time.Time
	// Node is the name of this node, for the history.
	Node string
	// Random is uniform in [0,1), for jitter.
	Random float64
	// Leaving is set if the task is about to move to another node, which will make the next attempt.
	Leaving bool
	// Throttled is set if the node is at its limit of concurrent attempts for the task's command or host.
	Throttled bool
}
