package task

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Kind is the type of a task.
type Kind string

// Kind values.
const (
	Webhook      Kind = "WEBHOOK"
	Exec         Kind = "EXEC"
	Submit       Kind = "SUBMIT"
	Notification Kind = "NOTIFICATION"
)

// Spec describes the action of a task. It may contain credentials.
type Spec struct {
	Kind Kind `record:"kind"`
	// URL and Secret apply to Webhook tasks. URL is canonical, and Secret has the form whsec_….
	URL    string `record:"url"`
	Secret string `record:"secret"`
	Hook   `record:",inline"`
	// Command is the name of an Exec task's command in the node's configuration.
	Command string `record:"command"`
	// Template is used by a Submit task to create one transfer for each completed member of the group. It is not
	// normalized, because it may contain variables.
	Template *request.Spec
	// Text is the text of a Notification, and Channel is its receiver. A message replaces earlier
	// messages with the same Tag. If Expires is not zero, the message is not sent after that time.
	Text    string    `record:"text"`
	Channel string    `record:"channel"`
	Tag     string    `record:"tag"`
	Expires time.Time `record:"expires"`
	// Silence is set if the event reports that a sync has stopped receiving files, rather than that a run finished.
	Silence bool `record:"silence"`
}

// Hook holds a webhook's options.
type Hook = request.Hook

// Format specifies how a webhook event is encoded.
type Format = request.EventFormat

// Format values.
const (
	JSON   = request.JSON
	Binary = request.Binary
)

// Calling returns the spec for a task that calls the webhook r.
func Calling(r *request.Receiver) Spec {
	return Spec{Kind: Webhook, URL: r.URL, Secret: r.Secret, Hook: r.Hook}
}

// Receiver is the inverse of [Calling].
func (s *Spec) Receiver() *request.Receiver {
	return &request.Receiver{Webhook: request.Webhook{URL: s.URL, Secret: s.Secret}, Hook: s.Hook}
}

// Notifying returns the spec for a task that sends notice as n describes, or false if n has no message for the outcome.
// The task's expiry is measured from at.
func Notifying(n request.Notification, notice request.Notice, success bool, at time.Time) (Spec, bool) {
	template := n.Failure
	if success {
		template = n.Success
	}
	text, err := notice.Render(template)
	if err != nil || text == "" { // rendering fails only if the template was never validated
		return Spec{}, false
	}
	spec := Spec{Kind: Notification, Text: text, Channel: n.Channel, Tag: n.Tag}
	if n.TTL > 0 {
		spec.Expires = at.Add(n.TTL)
	}
	return spec, true
}

// Phase is the phase of a task.
type Phase string

// Phase values. The last two are final, except for redelivery by a user.
const (
	PhasePending    Phase = "PENDING"
	PhaseRunning    Phase = "RUNNING"
	PhaseSucceeded  Phase = "SUCCEEDED"
	PhaseDeadLetter Phase = "DEAD_LETTER"
)

// Ended reports whether p is a final phase. A user can still redeliver the task.
func (p Phase) Ended() bool { return p == PhaseSucceeded || p == PhaseDeadLetter }

// Attempt is one delivery.
type Attempt struct {
	Start time.Time `record:"start"`
	End   time.Time `record:"end"`
	Node  string    `record:"node"`
	// Status is the HTTP status of a webhook's response, or 0 if there was none. Exit is a command's exit code.
	Status  int `record:"status"`
	Exit    int
	HasExit bool
	// Output is the beginning of a response, or the end of a command's output.
	Output string         `record:"output"`
	Err    *errcode.Error `record:"error"`
}

// State is a task's persisted state.
type State struct {
	ID   string `record:"id"`
	Spec Spec
	// CompletionGroup or Transfer is the ID of the group or transfer that triggered the task.
	CompletionGroup string `record:"completion_group"`
	Transfer        string `record:"transfer"`
	Phase           Phase  `record:"phase"`
	// Attempts counts all attempts. Planned counts the attempts in the current retry schedule, which restarts on
	// redelivery.
	Attempts int `record:"attempts"`
	Planned  int `record:"planned"`
	// History lists the most recent attempts, oldest first.
	History []Attempt `record:"history"`
	// NotBefore is when a pending task will be retried. For a running task, it is set only during an extra attempt
	// requested by [TryAgain].
	NotBefore time.Time `record:"not_before"`
	Created   time.Time `record:"created"`
	Updated   time.Time `record:"updated"`
	Finished  time.Time `record:"finished"`
	// Err is the error of the last attempt, or why the task was abandoned.
	Err *errcode.Error `record:"error"`
	// Submitted lists the IDs of the transfers that the task created.
	Submitted []string `record:"submitted"`
}

// OfSync reports whether the task is the webhook or command that runs at the end of a sync run. In
// that case Spec.Tag is the name of the sync.
func (s *State) OfSync() bool {
	return s.HasEventData() && s.CompletionGroup == "" && s.Transfer == ""
}

// HasEventData reports whether Spec.Text holds the JSON payload of the task's event. Such a task does not need the
// transfer or group that triggered it, which may be retried or deleted before the event is delivered.
func (s *State) HasEventData() bool { return s.Spec.Kind != Notification && s.Spec.Text != "" }
