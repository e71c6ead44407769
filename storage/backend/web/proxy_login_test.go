package web

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	proxyRefusal = "HTTP/1.1 407 No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
	proxySuccess = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
)

// openThrough opens a URL through a proxy, and returns the error.
func openThrough(ctx context.Context, c *Client, proxy, url string) error {
	req := first(url)
	req.Network.Proxy = proxy
	r, err := c.Open(ctx, req)
	if err != nil {
		return err
	}
	return r.Body.Close()
}

func TestRefusedProxyPasswordIsSentOnce(t *testing.T) {
	for _, tc := range []struct{ proxy, scheme string }{{"http", "http"}, {"http", "https"}, {"socks5", "http"}} {
		t.Run(tc.proxy+" "+tc.scheme, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var sent atomic.Int64
				c := pipeClient(t, func(far net.Conn, _ *http.Request) {
					sent.Add(1)
					time.Sleep(5 * time.Second) // the proxy asks a directory
					_, _ = io.WriteString(far, proxyRefusal)
				}, func(c *network.Config) {
					if tc.proxy == "socks5" {
						c.Dial = func(context.Context, string, string) (net.Conn, error) {
							sent.Add(1)
							near, far := net.Pipe()
							go func() { _ = (&socks{user: "bob", password: "right"}).serve(far) }()
							return near, nil
						}
					}
				})
				expect := func(ctx context.Context, password string, want int64) {
					var all sync.WaitGroup
					for i := range 20 {
						all.Go(func() {
							err := openThrough(ctx, c, tc.proxy+"://bob:"+password+"@p.example:3128", fmt.Sprintf("%s://h%d.example/f", tc.scheme, i))
							if code(err) != errcode.ProxyAuth || !strings.Contains(err.Error(), "the proxy p.example:3128") {
								t.Errorf("error %v, want the code %s and the name of the proxy", err, errcode.ProxyAuth)
							}
						})
					}
					all.Wait()
					if got := sent.Swap(0); got != want {
						t.Errorf("the password %q was sent %d times, want %d", password, got, want)
					}
				}
				expect(t.Context(), "old", 1)
				expect(t.Context(), "old", 0)
				expect(t.Context(), "other", 1)
				retried := backend.Retried(t.Context(), time.Now())
				time.Sleep(time.Second)
				expect(retried, "old", 1)
			})
		})
	}
}

// Neither a site that the proxy blocks nor an error of a server stops the other requests.
func TestRightProxyPasswordKeepsWorking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, r *http.Request) {
			_, _ = io.WriteString(far, strings.Replace(proxySuccess, "200", r.URL.Path[1:], 1))
		})
		for _, status := range []string{"403", "502", "404", "401", "200", "407", "200", "407", "200"} {
			err := openThrough(t.Context(), c, "bob:right@p.example:3128", "http://h.example/"+status)
			if (err == nil) != (status == "200") || (code(err) == errcode.ProxyAuth) != (status == "407") {
				t.Errorf("status %s: error %v", status, err)
			}
		}
	})
}
