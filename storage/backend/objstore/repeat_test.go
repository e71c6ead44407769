package objstore

import (
	"cmp"
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/retry"
)

// lateTransport answers the first request for /late after a minute, and further ones at once with the status again.
type lateTransport struct {
	again    int
	requests atomic.Int32
}

func (l *lateTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp := &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}
	switch {
	case r.URL.Path != "/late":
	case l.requests.Add(1) > 1:
		resp.StatusCode = cmp.Or(l.again, resp.StatusCode)
	default:
		if err := retry.Sleep(r.Context(), time.Minute); err != nil {
			return nil, err
		}
	}
	return resp, nil
}

func TestRoundTripRepeatsLateReads(t *testing.T) {
	for _, tt := range []struct {
		method        string
		again, status int
		requests      int32
		took          time.Duration
	}{
		{http.MethodGet, 0, http.StatusOK, 2, time.Second},
		{http.MethodHead, http.StatusNotFound, http.StatusNotFound, 2, time.Second},
		{http.MethodGet, http.StatusServiceUnavailable, http.StatusOK, 2, time.Minute},
		{http.MethodPost, 0, http.StatusOK, 1, time.Minute},
		{http.MethodDelete, 0, http.StatusOK, 1, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			gates := hostgate.New()
			transport := &lateTransport{again: tt.again}
			send := func(path string) int {
				ctx, cancel := context.WithCancel(gates.Context(t.Context(), hostgate.Call{Host: "s3://bucket"}))
				defer cancel()
				pass, _ := hostgate.Enter(ctx, hostgate.Request{})
				r, _ := http.NewRequestWithContext(ctx, tt.method, "http://store"+path, nil)
				resp, err := RoundTrip(pass, transport, r)
				if err != nil {
					t.Fatal(err)
				}
				defer resp.Body.Close()
				return resp.StatusCode
			}
			for range 40 {
				send("/early")
			}
			began := time.Now()
			status := send("/late")
			if status != tt.status || transport.requests.Load() != tt.requests || time.Since(began) != tt.took || gates.InUse() > 0 {
				t.Errorf("%+v: status %d after %d requests and %v", tt, status, transport.requests.Load(), time.Since(began))
			}
		})
	}
}
