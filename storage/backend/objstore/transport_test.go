package objstore

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/network"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestRetryUsesAnotherAddressAfterATimeout(t *testing.T) {
	addresses := []netip.Addr{netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("192.0.2.2")}
	for name, tc := range map[string]struct{ scheme, response string }{
		"in the TLS handshake": {"https", ""},
		"before the response":  {"http", ""},
		"in the body":          {"http", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var dialed []netip.Addr
				rules := network.NewTransport(network.Config{
					Policy: network.ForegroundPolicy(),
					Lookup: func(context.Context, string) ([]netip.Addr, error) { return addresses, nil },
					Dial: func(_ context.Context, _, address string) (net.Conn, error) {
						dialed = append(dialed, netip.MustParseAddrPort(address).Addr())
						near, far := net.Pipe()
						go func() {
							_, _ = far.Read(make([]byte, 16<<10))
							_, _ = io.WriteString(far, tc.response)
							_, _ = io.Copy(io.Discard, far)
						}()
						return near, nil
					},
				}, "https")
				transport := NewTransport(func(ctx context.Context, address string) (net.Conn, error) {
					return rules.Dial(ctx, place.Network{}, address)
				}, nil, nil)
				for range addresses {
					stream, err := Get(t.Context(), "object", func(ctx context.Context) (io.ReadCloser, error) {
						r, _ := http.NewRequestWithContext(ctx, http.MethodGet, tc.scheme+"://store.example/", nil)
						response, err := network.RoundTrip(nil, transport, r)
						if err != nil {
							return nil, err
						}
						return response.Body, nil
					})
					if err == nil {
						stream.left = 2
						_, err = io.ReadAll(stream)
						stream.Close()
					}
					if err == nil {
						t.Fatal("the request succeeded")
					}
					synctest.Wait()
				}
				if !slices.Equal(dialed, addresses) {
					t.Errorf("dialed %v, want %v", dialed, addresses)
				}
			})
		})
	}
}

func TestWriteFailsOnlyWithoutProgress(t *testing.T) {
	for name, tc := range map[string]struct {
		// readInterval is the time between two reads of 1 KiB.
		readInterval time.Duration
		stalls       bool
	}{
		"1 KiB/s":              {readInterval: time.Second},
		"long gaps":            {readInterval: 50 * time.Second},
		"server stops reading": {readInterval: time.Hour, stalls: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				near, far := net.Pipe()
				go func() {
					for t.Context().Err() == nil {
						_, _ = far.Read(make([]byte, 1<<10))
						select {
						case <-time.After(tc.readInterval):
						case <-t.Context().Done():
						}
					}
				}()
				transport := NewTransport(func(context.Context, string) (net.Conn, error) { return near, nil }, nil, nil)
				conn, _ := transport.DialContext(t.Context(), "tcp", "store.example:80")
				defer conn.Close()
				_, err := conn.Write(make([]byte, writePiece))
				if (err != nil) != tc.stalls || errcode.Has(err, errcode.Stall) != tc.stalls {
					t.Errorf("got %v, want a stall: %t", err, tc.stalls)
				}
			})
		})
	}
}
