package retry

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/errcode"
)

func TestDo(t *testing.T) {
	busy := errcode.Errorf(errcode.StatusRetry, "busy")
	missing := errcode.Errorf(errcode.SourceMissing, "missing")
	later := &errcode.Error{Code: errcode.StatusRetry, RetryAfter: 30 * time.Second}
	for name, c := range map[string]struct {
		policy  Policy
		results []error
		// calls has the second of each call. The result of the last one is returned.
		calls []int
	}{
		"success":             {Policy{Retries: 5}, []error{busy, missing, nil}, []int{0, 1, 3}},
		"no retries":          {Policy{}, []error{busy, nil}, []int{0}},
		"retries used up":     {Policy{Retries: 1}, []error{busy, later, nil}, []int{0, 1}},
		"permanent error":     {Policy{Retries: 5, Retryable: IsTemporary}, []error{busy, missing, nil}, []int{0, 1}},
		"Retry-After":         {Policy{Retries: 5}, []error{later, nil}, []int{0, 30}},
		"Retry-After ignored": {Policy{Retries: 5, IgnoreRetryAfter: true}, []error{later, nil}, []int{0, 1}},
		"progress":            {Policy{Retries: 1, Progressed: func() bool { return true }}, []error{busy, busy, nil}, []int{0, 1, 2}},
		"context ends":        {Policy{Retries: Forever}, []error{later, later, nil}, []int{0, 30}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 45*time.Second)
				defer cancel()
				c.policy.Backoff = func(failures int) time.Duration { return time.Duration(failures) * time.Second }
				began := time.Now()
				var calls []int
				err := Do(ctx, c.policy, func() error {
					calls = append(calls, int(time.Since(began)/time.Second))
					return c.results[len(calls)-1]
				})
				if want := c.results[len(c.calls)-1]; !errors.Is(err, want) || !slices.Equal(calls, c.calls) {
					t.Errorf("got %v after calls at %v s, want %v after calls at %v s", err, calls, want, c.calls)
				}
			})
		})
	}
}

func TestJitterStaysBelowItsLimit(t *testing.T) {
	backoff := Jitter(time.Second, 5*time.Second)
	for failures, limit := range map[int]time.Duration{1: time.Second, 3: 4 * time.Second, 100: 5 * time.Second} {
		for range 100 {
			if got := backoff(failures); got >= limit {
				t.Fatalf("after %d failures: got %v, want less than %v", failures, got, limit)
			}
		}
	}
}

func TestAlign(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(2 * time.Second) // virtual time starts at midnight
		for seconds, want := range map[time.Duration]time.Duration{4: 4, 5: 3, 8: 8, 15: 13} {
			if got := Align(seconds * time.Second); got != want*time.Second {
				t.Errorf("Align(%ds) = %s, want %ds", seconds, got, want)
			}
		}
	})
}
