package apigate

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"time"
)

// streamBuffer is how many bytes are read at a time, because setting a timeout for each read has a
// cost.
const streamBuffer = 64 << 10

// serveStream serves a call whose body is a stream of messages. The call as a whole has no time limit,
// but each read of the body must finish within bodyTimeout.
func serveStream(next http.Handler, w http.ResponseWriter, r *http.Request) {
	body := &deadlineBody{body: r.Body, deadline: http.NewResponseController(w)}
	// Replace the body in a copy of the request. The HTTP server inspects the original body to see
	// whether the request was read to its end; if it was not, the server gives the client time to
	// read the error.
	r = r.WithContext(r.Context())
	r.Body = struct {
		io.Reader
		io.Closer
	}{bufio.NewReaderSize(body, streamBuffer), r.Body}
	WithStatus(next, w, r)
}

type deadlineBody struct {
	body     io.Reader
	deadline *http.ResponseController
}

// Read implements [io.Reader]. Time between reads does not count towards the timeout.
func (b *deadlineBody) Read(p []byte) (int, error) {
	// The error is ignored, because only tests have connections without deadlines.
	_ = b.deadline.SetReadDeadline(time.Now().Add(bodyTimeout))
	n, err := b.body.Read(p)
	if err == nil || errors.Is(err, io.EOF) {
		_ = b.deadline.SetReadDeadline(time.Time{})
	}
	return n, err
}
