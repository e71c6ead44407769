package apigate

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
)

// LingerIfUnread gives the client time to read the response if the request body was not fully read. The HTTP server
// normally does this itself, but not for requests with "Connection: close", which nginx sends. In that case it resets
// the connection immediately, so nginx reports status 502 instead of the error and marks the node as down. The
// ResponseWriter must be the server's own, not a wrapper.
func LingerIfUnread(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !r.Close || r.ContentLength == 0 {
			next.ServeHTTP(w, r)
			return
		}
		body := &watchedBody{ReadCloser: r.Body}
		r = r.WithContext(r.Context()) // a copy, because the server inspects the original body
		r.Body = body
		next.ServeHTTP(w, r)
		if !body.ended.Load() {
			// Deliberately exceed the limit of a MaxBytesReader. That is the only way to make net/http wait before it
			// closes the connection.
			_, _ = http.MaxBytesReader(w, io.NopCloser(strings.NewReader(" ")), 0).Read(make([]byte, 1))
		}
	})
}

// watchedBody records whether the body was read to EOF.
type watchedBody struct {
	io.ReadCloser
	ended atomic.Bool
}

// Read implements [io.Reader].
func (b *watchedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		b.ended.Store(true)
	}
	return n, err
}
