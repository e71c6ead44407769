package filetree

import (
	"iter"
	"net/http"
	"strings"
	"testing"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/transfer/errcode"
)

func TestResume(t *testing.T) {
	failures := map[string]error{
		"busy":   &errcode.Error{Code: errcode.StatusRetry, Status: http.StatusServiceUnavailable},
		"reset":  &errcode.Error{Code: errcode.Reset},
		"denied": &errcode.Error{Code: errcode.ListDenied},
	}
	for name, c := range map[string]struct {
		// attempts has the entries of each listing as PATH or PATH!ERROR. In want, >PATH begins a listing.
		attempts []string
		want     string
	}{
		"progress restores the retries": {[]string{"!busy", "a !busy", "b !busy", "c"}, "> > a >a b >b c"},
		"retries are used up":           {[]string{"a !busy", "!busy", "b"}, "> a >a !"},
		"unreachable":                   {[]string{"!reset", "a"}, "> !"},
		"connection lost":               {[]string{"a !reset", "b"}, "> a >a b"},
		"permanent error":               {[]string{"a !denied", "b"}, "> a !"},
		"folder fails again":            {[]string{"d/!denied !busy", "d/!denied e"}, "> d/! >d/ e"},
		"folder fails when resumed":     {[]string{"d/ !busy", "d/!denied e"}, "> d/ >d/ d/! e"},
	} {
		var got []string
		list := func(opts backend.ListOptions) iter.Seq2[backend.Info, error] {
			got = append(got, ">"+opts.After)
			entries := strings.Fields(c.attempts[0])
			c.attempts = c.attempts[1:]
			return func(yield func(backend.Info, error) bool) {
				for _, entry := range entries {
					path, failure, _ := strings.Cut(entry, "!")
					if !yield(backend.Info{Path: path}, failures[failure]) {
						return
					}
				}
			}
		}
		policy := retry.Policy{Retries: 1, Retryable: backend.IsBusy, Backoff: func(int) time.Duration { return 0 }}
		for info, err := range Resume(t.Context(), policy, backend.ListOptions{}, list) {
			if err != nil {
				info.Path += "!"
			}
			got = append(got, info.Path)
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestResumeLeavesLaterPagesToABucket(t *testing.T) {
	var listings, requests int
	list := func(opts backend.ListOptions) iter.Seq2[backend.Info, error] {
		listings++
		return walk.Fail(retry.Do(t.Context(), opts.Retry, func() error {
			requests++
			return &errcode.Error{Code: errcode.StatusRetry, Status: http.StatusServiceUnavailable}
		}))
	}
	policy := retry.Policy{Retries: 2, Retryable: backend.IsBusy, Backoff: func(int) time.Duration { return 0 }}
	var last error
	for _, err := range Resume(t.Context(), policy, backend.ListOptions{}, list) {
		last = err
	}
	if last == nil || listings != 1 || requests != 3 {
		t.Errorf("got %v after %d requests of %d listings, want an error after 3 of 1", last, requests, listings)
	}
}
