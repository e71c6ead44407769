package task

import (
	"net/http"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Kind is what a task does.
type Kind string

// The kinds.
const (
	Webhook      Kind = "WEBHOOK"
	Exec         Kind = "EXEC"
	Submit       Kind = "SUBMIT"
	Notification Kind = "NOTIFICATION"
)

// Spec describes the action of a task. It may contain credentials.
type Spec struct {
	Kind Kind
	// URL and Secret are those of a Webhook. URL is canonical, Secret has the form whsec_….
	URL, Secret string
	Hook
	// Command is the name of an Exec's command in the node's configuration.
	Command string
	// Template is used by a Submit to create one transfer for each completed member. It may have
	// variables, so it is not normalized.
	Template *request.Spec
	// Text is the text of a Notification, and Channel is its receiver. A message replaces earlier
	// messages with the same Tag. If Expires is not zero, the message is not sent after that time.
	Text, Channel, Tag string
	Expires            time.Time
}

// Format is how the event of a webhook is sent.
type Format string

// The formats. The empty format means CloudEvents, with a fallback to JSON if the receiver does not
// accept it.
const (
	// CloudEvents sends the event with the CloudEvents media type.
	CloudEvents Format = "CLOUDEVENTS"
	// JSON sends the same body with the media type application/json.
	JSON Format = "JSON"
	// Binary sends the event's data as the body, and its other attributes as headers.
	Binary Format = "BINARY"
)

// Hook has the options of a Webhook.
type Hook struct {
	// Headers are sent with each delivery. They are secret.
	Headers []place.Header
	Format  Format
	// Summary omits the members from the event.
	Summary bool
	// Timeout is the limit for one delivery, 0 for the default.
	Timeout time.Duration
}

// Fallback returns simpler options to retry with, if the HTTP status shows that the receiver
// refused a delivery because of its size or media type. It returns false if there are no simpler
// options.
func (h Hook) Fallback(status int) (Hook, bool) {
	switch {
	case status == http.StatusRequestEntityTooLarge && !h.Summary:
		h.Summary = true
	case status == http.StatusUnsupportedMediaType && h.Format == "":
		h.Format = JSON
	default:
		return h, false
	}
	return h, true
}

// Phase is the phase of a task.
type Phase string

// The phases. The last two are final, except for redelivery by a user.
const (
	PhasePending    Phase = "PENDING"
	PhaseRunning    Phase = "RUNNING"
	PhaseSucceeded  Phase = "SUCCEEDED"
	PhaseDeadLetter Phase = "DEAD_LETTER"
)

// Ended reports whether the task has ended. A user can deliver it again.
func (p Phase) Ended() bool { return p == PhaseSucceeded || p == PhaseDeadLetter }

// Attempt is one delivery.
type Attempt struct {
	Start, End time.Time
	Node       string
	// Status is the status code of a webhook's response, 0 without one; Exit is the exit code of a
	// command.
	Status  int
	Exit    int
	HasExit bool
	// Output is the beginning of a response, or the end of a command's output.
	Output string
	Err    *errcode.Error
}

// State is the recorded state of a task.
type State struct {
	ID   string
	Spec Spec
	// CompletionGroup or Transfer names the trigger of the task.
	CompletionGroup, Transfer string
	Phase                     Phase
	// Attempts counts all attempts. Planned counts the attempts of the current plan; a redelivery
	// starts a new plan.
	Attempts, Planned int
	// History has the last attempts, oldest first.
	History []Attempt
	// NotBefore is when a pending task is tried again.
	NotBefore                  time.Time
	Created, Updated, Finished time.Time
	// Err is the error of the last attempt, or why the task was abandoned.
	Err *errcode.Error
	// Submitted are the transfers that the task has created.
	Submitted []string
}

// OfSync reports whether the task is the webhook or command that runs at the end of a sync run. In
// that case Spec.Tag is the name of the sync, and Spec.Text is the data of the event.
func (s *State) OfSync() bool {
	return s.Spec.Kind != Notification && s.CompletionGroup == "" && s.Spec.Text != ""
}
