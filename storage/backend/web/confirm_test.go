package web_test

import (
	"cmp"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage/backend"
	"godwit/transfer/place"
)

// serveWithoutLength serves the bodies in turn over TLS. A body that ends in "." is followed by
// close_notify. "gone" and "busy" are refusals.
func serveWithoutLength(t *testing.T, bodies []string) (url string, requests *atomic.Int32) {
	requests = new(atomic.Int32)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		body := bodies[int(requests.Add(1)-1)%len(bodies)]
		if status := map[string]int{"gone": http.StatusGone, "busy": http.StatusServiceUnavailable}[body]; status != 0 {
			w.WriteHeader(status)
			return
		}
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"+body)
		if !strings.HasSuffix(body, ".") {
			conn = conn.(*tls.Conn).NetConn()
		}
		_ = conn.Close()
	}))
	t.Cleanup(server.Close)
	return server.URL + "/file", requests
}

func TestEndWithoutCloseNotify(t *testing.T) {
	const whole, cut, unconfirmed = "whole", "cut", "unconfirmed"
	for name, tc := range map[string]struct {
		method, bodies, want string
	}{
		"with the alert":            {"", "abcd.", whole},
		"never with the alert":      {"", "abcd abcd", whole},
		"cut":                       {"", "ab abcd.", cut},
		"cut, never with the alert": {"", "ab abcd", cut},
		"cut twice":                 {"", "abc a", cut},
		"cut, then unavailable":     {"", "ab busy", cut},
		"changing and cut":          {"", "1b 2bcd.", cut},
		"changing":                  {"", "1bcd 22bcd", unconfirmed},
		"served once":               {"", "abcd gone", unconfirmed},
		"not repeatable":            {http.MethodPost, "abcd", unconfirmed},
	} {
		t.Run(name, func(t *testing.T) {
			bodies := strings.Fields(tc.bodies)
			url, requests := serveWithoutLength(t, bodies)
			client := placeAt(t, "127.0.0.1:1", "").Backend
			for _, accept := range []bool{true, false} {
				requests.Store(0)
				req := backend.Location{End: place.End{Place: place.Of(url), Network: place.Network{InsecureTLS: true}}}.Request()
				req.Method = cmp.Or(tc.method, http.MethodGet)
				req.AcceptUnconfirmed = accept
				r, err := client.Open(t.Context(), req)
				if err != nil {
					t.Fatal(err)
				}
				got, err := io.ReadAll(r.Body)
				_ = r.Body.Close()
				warns := tc.want == unconfirmed && accept
				fails := tc.want != whole && !warns
				if string(got) != bodies[0] || (err != nil) != fails || (r.Warning != nil) != warns || int(requests.Load()) != len(bodies) {
					t.Errorf("accept %t: got %q, %v and warning %v after %d requests", accept, got, err, r.Warning, requests.Load())
				}
			}
		})
	}
}
