package network

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

// countedReads is endless content that counts the calls of Read.
type countedReads struct{ atomic.Int32 }

func (r *countedReads) Read(p []byte) (int, error) {
	r.Add(1)
	clear(p)
	return len(p), nil
}

func TestRequestBodyIsReadInLargePieces(t *testing.T) {
	const size = 4 << 20
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if n, err := io.Copy(io.Discard, r.Body); n != size || err != nil {
			t.Errorf("the server got %d bytes, %v", n, err)
		}
	}))
	defer server.Close()
	d := httpDialer{dialer: &dialer{config: Config{}.withDefaults()}, turns: &turns{}}
	transport := d.config.transport(d)
	defer transport.CloseIdleConnections()
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		return d.openCounted(ctx, address, func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, network, address) })
	}
	var reads countedReads
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, server.URL, io.LimitReader(&reads, size))
	if err != nil {
		t.Fatal(err)
	}
	request.ContentLength = size
	response, err := transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	// One more read fills the buffer that has the header.
	const most = size/(128<<10) + 1
	if got := reads.Load(); got > most {
		t.Errorf("%d reads, want at most %d", got, most)
	}
}
