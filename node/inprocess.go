package node

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"strings"
)

// inProcess is an HTTP transport for a node that runs in the same process. It calls the node's API handler directly,
// because the socket accounts for most of the cost of a short call. Streams, and calls made after the node stopped,
// still use the socket.
type inProcess struct {
	*http.Transport
	handler http.Handler
	ended   <-chan struct{}
}

// unary is the content type of calls with one request and one response.
const unary = "application/proto"

// RoundTrip implements [http.RoundTripper].
func (t *inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-t.ended:
		return t.Transport.RoundTrip(r)
	default:
	}
	if media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";"); media != unary {
		return t.Transport.RoundTrip(r)
	}
	defer r.Body.Close()
	got := r.Clone(r.Context())
	got.RequestURI = r.URL.RequestURI()
	got.Host = r.URL.Host
	answer := &recorder{header: http.Header{}}
	t.handler.ServeHTTP(answer, got)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return answer.response(r), nil
}

// recorder is an [http.ResponseWriter] that buffers the response.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (r *recorder) Header() http.Header { return r.header }

func (r *recorder) WriteHeader(status int) {
	r.status = cmp.Or(r.status, status)
}

func (r *recorder) Write(p []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.body.Write(p)
}

func (r *recorder) response(to *http.Request) *http.Response {
	r.WriteHeader(http.StatusOK)
	return &http.Response{
		Status:        http.StatusText(r.status),
		StatusCode:    r.status,
		Proto:         "HTTP/1.1",
		ProtoMajor:    1,
		ProtoMinor:    1,
		Header:        r.header,
		Body:          io.NopCloser(&r.body),
		ContentLength: int64(r.body.Len()),
		Request:       to,
	}
}
