package hostgate

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// copyOne sends the requests for one file until all are served in a row, and returns the attempts, at most 10.
func (s *server) copyOne(ctx context.Context, delay time.Duration) int {
	isRefused := func(name int) bool { return !s.get(ctx, name) }
	attempts := 1
	for ; slices.ContainsFunc([]int{-1, -2, -1, -3, -2}, isRefused) && attempts < 10; attempts++ {
		time.Sleep(delay)
	}
	return attempts
}

func TestOneFilePassesAServerWithoutABurst(t *testing.T) {
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		for _, delay := range []time.Duration{2 * time.Second, 5 * time.Minute} {
			for rate, want := range map[float64]int{10: 3, 4: 3, 1: 5} {
				synctest.Test(t, func(t *testing.T) {
					s := &server{latency: time.Millisecond, serves: tokenBucket(rate, 1), refusal: status}
					if got := s.copyOne(New().Context(t.Context(), read), delay); got != want {
						t.Errorf("%d above %v/s, retried after %v: got %d attempts, want %d", status, rate, delay, got, want)
					}
				})
			}
		}
	}
}

func TestPausesOfABrokenFileDoNotSlowLaterWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := New().Context(t.Context(), read)
		s := &server{latency: 50 * time.Millisecond, serves: func(name int) bool { return name != -2 }, refusal: http.StatusServiceUnavailable}
		s.copyOne(ctx, time.Second)
		s.expect(t, s.fetch(640, ctx), 1200*time.Millisecond, 2)
	})
}

func TestForbiddenUnderLoadIsRepeated(t *testing.T) {
	for name, tc := range map[string]struct {
		serves                  func(*server) func(int) bool
		files, served, requests int
		longest                 time.Duration
	}{
		"one connection": {func(s *server) func(int) bool { return func(int) bool { return s.busy == 0 } }, 100, 100, 250, 30 * time.Second},
		"ten per second": {func(*server) func(int) bool { return tokenBucket(10, 10) }, 100, 100, 200, 30 * time.Second},
		"forbidden file": {func(*server) func(int) bool { return func(f int) bool { return f != 50 } }, 100, 99, 102, 2500 * time.Millisecond},
		"wrong login":    {func(*server) func(int) bool { return func(int) bool { return false } }, 100, 0, 100, 2 * time.Second},
		"only request":   {func(*server) func(int) bool { return func(int) bool { return false } }, 1, 0, 1, 40 * time.Millisecond},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			s := &server{latency: 40 * time.Millisecond, refusal: http.StatusForbidden, attempts: 1, mayRepeat: true}
			s.serves = tc.serves(s)
			took := s.fetch(tc.files, New().Context(t.Context(), read))
			if served := s.requests - s.refused; served != tc.served || s.requests > tc.requests || took > tc.longest {
				t.Errorf("got %d files with %d requests in %v, want %d with at most %d in %v", served, s.requests, took, tc.served, tc.requests, tc.longest)
			}
		}))
	}
}
