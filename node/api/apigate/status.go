package apigate

import (
	"context"
	"net/http"
)

// Connect derives the HTTP status of a failed unary call from its own sixteen error codes, which cannot distinguish 409
// from 412 or 413 from 429. Connect clients read only the body, but scripts check the status, so we override it with
// the status defined for the godwit error code.

// statusWriter overrides the HTTP status of an error response.
type statusWriter struct {
	http.ResponseWriter
	// status, if non-zero, replaces the HTTP status of an error response. It is set before the handler responds.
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

// Flush implements http.Flusher. It is needed because Connect uses a type assertion to flush.
func (w *statusWriter) Flush() {
	if w.held {
		return
	}
	// Ignore the error. If the client has disconnected, the next write will fail.
	_ = http.NewResponseController(w.ResponseWriter).Flush()
}

// WithStatus serves r with a context that lets the handler set the HTTP status of an error response.
func WithStatus(next http.Handler, w http.ResponseWriter, r *http.Request) {
	info := infoOf(r.Context())
	info.response = &statusWriter{ResponseWriter: w}
	next.ServeHTTP(info.response, r.WithContext(withInfo(r.Context(), info)))
}

// WantStatus overrides the HTTP status of the error that the handler is about to return.
func WantStatus(ctx context.Context, status int) {
	if sw := infoOf(ctx).response; sw != nil {
		sw.status = status
	}
}

// EndConnection closes the connection after the response, so that a load balancer can route the client's next call to
// another node.
func EndConnection(ctx context.Context) {
	if sw := infoOf(ctx).response; sw != nil {
		sw.Header().Set("Connection", "close")
	}
}

// HoldFlush suspends or resumes the flushing of stream messages. Use it when more messages follow immediately. Only the
// goroutine that writes the response may call it.
func HoldFlush(ctx context.Context, hold bool) {
	if sw := infoOf(ctx).response; sw != nil {
		sw.held = hold
	}
}
