package apigate

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"mime"
	"net/http"
	"time"

	"godwit/transfer/errcode"
)

// streamBuffer is the read buffer size. Reads are buffered because setting a deadline for each one is expensive.
const streamBuffer = 64 << 10

// serveStream serves a call whose body is a stream of messages. The call as a whole has no time limit,
// but each read of the body must finish within bodyTimeout.
func serveStream(next http.Handler, w http.ResponseWriter, r *http.Request) {
	body := &limitedMessages{body: streamedBody(w, r)}
	// Replace the body in a copy of the request, because the HTTP server needs the original body to tell whether the
	// request was read to its end. If it was not, the server gives the client time to read the error before closing the
	// connection.
	r = r.WithContext(r.Context())
	r.Body = struct {
		io.Reader
		io.Closer
	}{body, r.Body}
	WithStatus(next, w, r)
}

func streamedBody(w http.ResponseWriter, r *http.Request) *bufio.Reader {
	return bufio.NewReaderSize(newDeadlineBody(w, r, time.Time{}), streamBuffer)
}

// limitedMessages is a stream of length-prefixed messages that fails at one larger than MaxRequest. The protocol
// handler's own limit would end the call with an error that lacks the API's code.
type limitedMessages struct {
	body *bufio.Reader
	// left is the number of unread bytes in the current message and its prefix.
	left int
}

// Read implements [io.Reader].
func (m *limitedMessages) Read(p []byte) (int, error) {
	if m.left == 0 {
		prefix, err := m.body.Peek(envelopeSize)
		if len(prefix) > 0 && errors.Is(err, io.EOF) {
			return 0, io.ErrUnexpectedEOF
		} else if err != nil {
			return 0, err
		}
		size := binary.BigEndian.Uint32(prefix[1:])
		if size > MaxRequest {
			return 0, errcode.Errorf(errcode.TooLarge, "message exceeds %d bytes", MaxRequest)
		}
		m.left = envelopeSize + int(size)
	}
	n, err := m.body.Read(p[:min(len(p), m.left)])
	m.left -= n
	return n, err
}

// ContentBody returns the body of a file upload request, with a timeout for each read. It rejects multipart, encoded
// and partial bodies.
func ContentBody(w http.ResponseWriter, r *http.Request) (io.Reader, *errcode.Error) {
	media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // the type is optional
	switch {
	case media == "multipart/form-data":
		return nil, errcode.Errorf(errcode.MediaType, "multipart forms are not supported: send the raw content as the request body (curl -T)")
	case !isIdentity(r.Header.Values("Content-Encoding")):
		return nil, errcode.Errorf(errcode.MediaType, "encoded request bodies are not supported; remove the Content-Encoding header")
	case r.Header.Get("Content-Range") != "":
		return nil, errcode.Errorf(errcode.Field, "Content-Range is not supported: send the whole content in one request")
	}
	return streamedBody(w, r), nil
}

// discardBody drains the body of a denied request, because many clients do not read the response until they have sent
// the whole body. It skips streams, oversized bodies, and clients that wait for "100 Continue".
func discardBody(w http.ResponseWriter, r *http.Request) {
	// Set the deadline even if the body is not drained here, because net/http itself reads and discards part of an
	// unread body.
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout))
	small := r.ContentLength > 0 && r.ContentLength <= MaxListRequest
	if small && r.Header.Get("Expect") == "" {
		_, _ = io.Copy(io.Discard, r.Body) // the request is denied either way
	}
}

// deadlineBody is a request body that fails if the client stalls or loses its rights.
type deadlineBody struct {
	ctx      context.Context
	body     io.Reader
	deadline *http.ResponseController
	// end is the deadline for the whole body, or zero for none.
	end time.Time
}

func newDeadlineBody(w http.ResponseWriter, r *http.Request, end time.Time) *deadlineBody {
	return &deadlineBody{ctx: r.Context(), body: r.Body, deadline: http.NewResponseController(w), end: end}
}

// Read implements [io.Reader]. Time between reads does not count towards bodyTimeout.
func (b *deadlineBody) Read(p []byte) (int, error) {
	until := time.Now().Add(bodyTimeout)
	if !b.end.IsZero() && b.end.Before(until) {
		until = b.end
	}
	// Errors are ignored, because only tests have connections without deadlines.
	_ = b.deadline.SetReadDeadline(until)
	if err := Revoked(b.ctx); err != nil {
		_ = b.deadline.SetReadDeadline(time.Now()) // or the server waits for the remaining body before it responds
		return 0, err
	}
	n, err := b.body.Read(p)
	if err == nil || errors.Is(err, io.EOF) {
		_ = b.deadline.SetReadDeadline(time.Time{})
	}
	return n, err
}
