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

	"godwit/internal/network"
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
