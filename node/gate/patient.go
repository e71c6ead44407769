package gate

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"time"
)

// patientBuffer is how many bytes are read at a time, because setting a timeout for each read has a
// cost.
const patientBuffer = 64 << 10

// patient serves a call whose body is a stream of messages. The call may take any time, but each
// piece must arrive in time.
func patient(next http.Handler, w http.ResponseWriter, r *http.Request) {
	body := &patientBody{body: r.Body, deadline: http.NewResponseController(w)}
	// The server's own request keeps its body. From that body the server sees that the request was
	// not read to its end, and gives the client time to read the error.
	r = r.WithContext(r.Context())
	r.Body = struct {
		io.Reader
		io.Closer
	}{bufio.NewReaderSize(body, patientBuffer), r.Body}
	WithStatus(next, w, r)
}

type patientBody struct {
	body     io.Reader
	deadline *http.ResponseController
}

// Read implements [io.Reader]. Time between reads does not count towards the timeout.
func (b *patientBody) Read(p []byte) (int, error) {
	// A connection without deadlines exists in tests only.
	_ = b.deadline.SetReadDeadline(time.Now().Add(bodyTimeout))
	n, err := b.body.Read(p)
	if err == nil || errors.Is(err, io.EOF) {
		_ = b.deadline.SetReadDeadline(time.Time{})
	}
	return n, err
}
