package apigate

import (
	"context"
	"net/http"
)

// Connect derives the HTTP status of a unary failure from its own sixteen codes, which do not
// distinguish 409 from 412 or 413 from 429. Connect clients read only the body, but scripts read
// the status, so the status is set from the table of codes.

// statusWriter overrides the HTTP status of an error response.
type statusWriter struct {
	http.ResponseWriter
	// status is the status to send instead, or 0. It is set before the handler responds.
	status int
	// held disables Flush.
	held bool
}

func (w *statusWriter) WriteHeader(status int) {
	if status >= http.StatusBadRequest && w.status != 0 {
		status = w.status
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController flush streams.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Flush is for callers that use a type assertion to flush, as Connect does.
func (w *statusWriter) Flush() {
	if w.held {
		return
	}
	// If the client is gone, the next write fails.
	_ = http.NewResponseController(w.ResponseWriter).Flush()
}

type statusKey struct{}

// WithStatus serves r with a context that lets the handler set the HTTP status of an error response.
func WithStatus(next http.Handler, w http.ResponseWriter, r *http.Request) {
	sw := &statusWriter{ResponseWriter: w}
	next.ServeHTTP(sw, r.WithContext(context.WithValue(r.Context(), statusKey{}, sw)))
}

// WantStatus sets the HTTP status for the failure that is about to be returned.
func WantStatus(ctx context.Context, status int) {
	if sw, ok := ctx.Value(statusKey{}).(*statusWriter); ok {
		sw.status = status
	}
}

// EndConnection closes the connection after the response, so that a load balancer can route the client's next call to
// another node.
func EndConnection(ctx context.Context) {
	if sw, ok := ctx.Value(statusKey{}).(*statusWriter); ok {
		sw.Header().Set("Connection", "close")
	}
}

// HoldFlush suspends or resumes the flushing of stream messages. Use it when more messages follow immediately. Only the
// goroutine that writes the response may call it.
func HoldFlush(ctx context.Context, hold bool) {
	if sw, ok := ctx.Value(statusKey{}).(*statusWriter); ok {
		sw.held = hold
	}
}
