package request

import (
	"net/http"
	"time"

	"godwit/transfer/place"
)

// Receiver is a webhook that receives events.
type Receiver struct {
	Webhook
	Hook
}

// EventFormat specifies how a webhook event is encoded.
type EventFormat string

// EventFormat values. The empty format means CloudEvents, with a fallback to JSON if the receiver does not accept it.
const (
	// CloudEvents sends the event with the CloudEvents media type.
	CloudEvents EventFormat = "CLOUDEVENTS"
	// JSON sends the same body with the media type application/json.
	JSON EventFormat = "JSON"
	// Binary sends the event's data as the body, and its other attributes as headers.
	Binary EventFormat = "BINARY"
)

// Hook holds a webhook's options.
type Hook struct {
	// Headers are sent with each delivery. They are secret.
	Headers []place.Header `record:"headers"`
	Format  EventFormat    `record:"format"`
	// Summary omits the members from the event.
	Summary bool `record:"summary"`
	// Timeout is the timeout for a single delivery attempt. Zero means the default.
	Timeout time.Duration `record:"timeout"`
}

// Fallback returns simpler options to retry with if the HTTP status shows that the receiver rejected a delivery because
// of its size or media type. It returns false if there are no simpler options.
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
