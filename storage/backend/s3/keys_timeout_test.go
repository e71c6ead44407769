package s3

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// listAfter responds with an empty listing after a delay, unless the client gives up first.
func listAfter(conn net.Conn, delay time.Duration) {
	defer func() { _ = conn.Close() }()
	if _, err := http.ReadRequest(bufio.NewReader(conn)); err != nil {
		return
	}
	_ = conn.SetReadDeadline(time.Now().Add(delay))
	_, _ = io.Copy(io.Discard, conn)
	_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n<ListBucketResult/>")
}

func TestUnansweredListingIsRepeatedSoon(t *testing.T) {
	const slow = 4 * time.Minute
	for name, c := range map[string]struct{ first, later, timeout, want time.Duration }{
		"lost response":     {first: time.Hour, want: time.Minute},
		"slow server":       {first: slow, later: slow, want: time.Minute + slow},
		"at the limit":      {first: time.Hour, later: listTimeout - time.Second, want: time.Minute + listTimeout - time.Second},
		"timeout of a user": {first: slow, later: slow, timeout: time.Hour, want: slow},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var dialed atomic.Bool
				cfg := Config{Endpoint: "http://127.0.0.1", Region: "us-east-1"}
				cfg.Keys.ID = "id"
				cfg.Keys.Secret = "secret"
				cfg.dial = func(context.Context, string) (net.Conn, error) {
					delay := c.first
					if dialed.Swap(true) {
						delay = c.later
					}
					near, far := net.Pipe()
					go listAfter(far, delay)
					return near, nil
				}
				core, err := newCore(cfg)
				if err != nil {
					t.Fatal(err)
				}
				store := &Backend{server: &server{core: core}}
				began := time.Now()
				for _, err := range store.keys(t.Context(), keyQuery{Bucket: "bucket", Timeout: c.timeout}) {
					t.Errorf("the listing failed: %v", err)
				}
				if took := time.Since(began).Truncate(time.Second); took != c.want {
					t.Errorf("the listing took %v, want %v", took, c.want)
				}
			})
		})
	}
}
