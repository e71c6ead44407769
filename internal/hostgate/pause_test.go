package hostgate

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

func TestFirstNamedTimeHoldsItsLogin(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusForbidden, http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		t.Run(fmt.Sprint(status), inBubble(func(t *testing.T) {
			gates := New()
			ctx := gates.Context(t.Context(), read)
			enterAfter(ctx, t, 0).Respond(ctx, &http.Response{StatusCode: status, Body: http.NoBody}, 10*time.Minute)
			enterAfter(gates.Context(t.Context(), Call{Host: host, Login: Login{Account: "other"}}), t, 0).Leave()
			if _, err := Enter(WithClass(ctx, AfterCheck), Request{}); !errcode.Has(err, errcode.StatusRetry) {
				t.Errorf("a removal after a check got %v, want a transient error instead of a long wait", err)
			}
			time.Sleep(10*time.Minute - time.Second)
			enterAfter(ctx, t, time.Second)
		}))
	}
}

func TestBanGetsSingleProbes(t *testing.T) {
	const inFlight, files = 32, 1000
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		for name, length := range map[string]time.Duration{"fixed": 10 * time.Minute, "prolonged": time.Minute} {
			t.Run(fmt.Sprint(name, status), inBubble(func(t *testing.T) {
				s := &server{latency: 50 * time.Millisecond, refusal: status, attempts: 2, mayRepeat: true}
				var end time.Time
				s.serves = func(int) bool {
					if s.requests == files/2 || (name == "prolonged" && time.Now().Before(end)) {
						end = time.Now().Add(length)
					}
					return time.Now().After(end)
				}
				s.fetch(files, New().Context(t.Context(), read))
				if served := s.requests - s.refused; served != files || s.refused > inFlight+20 || time.Since(end) > 2*time.Minute {
					t.Errorf("got %d files %v after a ban with %d requests, want %d within 2m with at most %d",
						served, time.Since(end), s.refused, files, inFlight+20)
				}
			}))
		}
	}
}

func TestEndlessBanEndsJobsAfterRetryFor(t *testing.T) {
	for retries, longest := range map[int]time.Duration{0: 20 * time.Second, 10: 20 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			s := &server{latency: time.Millisecond, refusal: http.StatusServiceUnavailable, attempts: retries + 1, mayRepeat: true}
			s.serves = func(int) bool { return false }
			took := s.fetch(500, New().Context(t.Context(), Call{Host: host, MaxBanWait: hostlimit.MaxBanWait(retries)}))
			if took > longest || s.requests > 30 {
				t.Errorf("with %d retries: got %d requests in %v, want at most 30 in %v", retries, s.requests, took, longest)
			}
		})
	}
}
