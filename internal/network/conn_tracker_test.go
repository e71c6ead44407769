package network

import (
	"context"
	"io"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"weak"
)

func TestIdleConnectionDoesNotKeepItsRequests(t *testing.T) {
	type bufferKey struct{}
	synctest.Test(t, func(t *testing.T) {
		h := newFakeHost(t, respond(okResponse))
		d := &dialer{config: h.routes.Config()}
		transport := &http.Transport{DialContext: d.dial}
		defer transport.CloseIdleConnections()
		send := func() weak.Pointer[[1 << 10]byte] {
			buffer := new([1 << 10]byte)
			ctx := context.WithValue(t.Context(), bufferKey{}, buffer)
			r, _ := http.NewRequestWithContext(ctx, http.MethodPut, "http://files.example/", strings.NewReader("content"))
			response, err := RoundTrip(nil, transport, r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			_, _ = io.Copy(io.Discard, response.Body)
			return weak.Make(buffer)
		}
		for _, request := range []string{"first", "second"} {
			buffer := send()
			synctest.Wait()
			runtime.GC()
			if buffer.Value() != nil {
				t.Errorf("the %s request is still in memory", request)
			}
		}
		if len(h.dialed) != 1 {
			t.Errorf("opened %d connections, want 1", len(h.dialed))
		}
	})
}
