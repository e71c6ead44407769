package apigate

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
)

// LingerIfUnread gives a client time to read the response to a request whose body was not read to its end.
// The HTTP server does so too, except for a request with "Connection: close", which nginx sends. It then resets
// the connection at once, so nginx reports status 502 instead of the refusal and takes the node for dead.
// The writer must be the server's own.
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
			// An exceeded limit is the only way to make the server wait before it closes the connection.
			_, _ = http.MaxBytesReader(w, io.NopCloser(strings.NewReader(" ")), 0).Read(make([]byte, 1))
		}
	})
}

// watchedBody notes whether it was read to its end.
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
