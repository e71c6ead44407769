package task

import (
	"net/http"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/remote"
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

// Spec is what a task does. It may have credentials.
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
	// Text is the text of a Notification and Channel its receiver; a message replaces earlier ones
	// with the same Tag, and is not sent after Expires (zero for never).
	Text, Channel, Tag string
	Expires            time.Time
}

// Format is how the event of a webhook is sent.
type Format string

// The formats. "" is CloudEvents, and JSON for a receiver that does not take it.
const (
	// CloudEvents: the event in its own media type.
	CloudEvents Format = "CLOUDEVENTS"
	// JSON: the same as application/json.
	JSON Format = "JSON"
	// Binary: the event's data, with all else in headers.
	Binary Format = "BINARY"
)

// Hook has the options of a Webhook.
type Hook struct {
	// Headers are sent with each delivery. They are secret.
	Headers []remote.Header
	Format  Format
	// Summary: the members are left out.
	Summary bool
	// Timeout is the limit for one delivery, 0 for the default.
	Timeout time.Duration
}

// Fallback returns simpler options for a receiver that has refused a delivery with this status
// because of its size or media type; false if there are none.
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
	// CompletionGroup or Transfer has triggered the task.
	CompletionGroup, Transfer string
	Phase                     Phase
	// Attempts counts all attempts, Planned those of the current plan.
	Attempts, Planned int
	// History has the last attempts, oldest first.
	History []Attempt
	// NotBefore is when a pending task is tried again.
	NotBefore                  time.Time
	Created, Updated, Finished time.Time
	// Err is the error of the last attempt, or why the task was given up.
	Err *errcode.Error
	// Submitted are the transfers that the task has created.
	Submitted []string
}

// OfSync reports whether the task is the webhook or the command at the end of a run of a sync. Its
// Spec.Tag is then the name of the sync, and its Spec.Text the data of the event.
func (s *State) OfSync() bool {
	return s.Spec.Kind != Notification && s.CompletionGroup == "" && s.Spec.Text != ""
}
