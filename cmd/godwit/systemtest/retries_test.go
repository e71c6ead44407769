//go:build integration || race

package systemtest

import (
	"context"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// failRequests makes the bucket drop its next n requests whose operation has a prefix. It returns the count of those requests.
func (w *copyWorld) failRequests(op string, n int32) *atomic.Int32 {
	var requests atomic.Int32
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		if !strings.HasPrefix(c.Op, op) || requests.Add(1) > n {
			return s3test.Fault{}
		}
		return s3test.Fault{Drop: true}
	})
	return &requests
}

func TestBucketIsDownAtStart(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	const backendAttempts = 4
	for _, c := range []struct {
		command, op string
		code        int
	}{
		{"cp d/a s3://bucket/new", "HeadObject", 0},
		{"mv s3://bucket/d/a moved", "GetObject", 0},
		{"cp -r s3://bucket/d copy", "List", 0},
		{"cp -r s3://bucket/d/a copy", "List", 0},
		{"ls s3://bucket/d/ --retries 10", "List", 0},
		{"check d s3://bucket/d/ --retries 1", "List", 0},
		{"rm s3://bucket/d/a --retries 1", "HeadObject", 0},
		{"cp d/a s3://bucket/new --retries 0", "HeadObject", 1},
		{"ls s3://bucket/d/", "List", 1},
		{"check d s3://bucket/d/", "List", 1},
		{"rm s3://bucket/d/a", "HeadObject", 1},
	} {
		t.Run(c.command, func(t *testing.T) {
			w := newThrottledWorld(t)
			requests := w.failRequests(c.op, backendAttempts)
			w.godwit(t, c.code, strings.Fields(c.command)...)
			if got := requests.Load(); got < backendAttempts {
				t.Errorf("got %d requests, want at least %d", got, backendAttempts)
			}
		})
	}
}

func TestRecursiveCopySpendsRetriesOnce(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	const backendAttempts = 4
	for sources, want := range map[string]struct{ exit, probes int }{
		"s3://bucket/d": {1, 2},
		"s3://bucket/d s3://bucket/e s3://bucket/f local.txt": {7, 4},
	} {
		t.Run(sources, func(t *testing.T) {
			w := newThrottledWorld(t)
			if err := os.WriteFile("local.txt", []byte("content"), 0o600); err != nil {
				t.Fatal(err)
			}
			requests := w.failRequests("", math.MaxInt32)
			out := w.godwit(t, want.exit, strings.Fields("cp -r --retries 1 "+sources+" out/")...)
			if got := int(requests.Load()); got != want.probes*backendAttempts || !strings.Contains(out, "[store.unavailable]") {
				t.Errorf("got %d requests, want %d and store.unavailable:\n%s", got, want.probes*backendAttempts, out)
			}
			if _, err := os.Stat("out/local.txt"); (err == nil) != (want.exit == 7) {
				t.Errorf("the copy of the available source: %v", err)
			}
		})
	}
}

func TestScriptStopsWaitingAndKeepsInput(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	for next, want := range map[string]string{"resume": "first", "repeat": "second"} {
		t.Run(next, func(t *testing.T) {
			w := newCopyWorld(t)
			put := func(id, input string) (int, string) {
				var out lockedBuffer
				args := []string{"put", "-", "s3://bucket/dump", "--id", id, "--retries", "0", "--data-dir", w.data}
				return run(t.Context(), args, strings.NewReader(input), &out, &out), out.String()
			}
			requests := w.failRequests("", math.MaxInt32)
			if code, out := put("one", "first"); code != 1 || !strings.Contains(out, "[store.unavailable]") || requests.Load() == 0 {
				t.Fatalf("got exit code %d after %d requests, want 1 and store.unavailable:\n%s", code, requests.Load(), out)
			}
			if next == "resume" {
				w.failRequests("", 0)
				w.godwit(t, 0, "transfer", "resume", "one")
			} else {
				// The next run finds the bucket still down, and its input replaces the first.
				if code, out := put("two", "second"); code != 1 {
					t.Fatalf("got exit code %d, want 1:\n%s", code, out)
				}
				w.failRequests("", 0)
				w.godwit(t, 0, "transfer", "resume", "two")
			}
			if got := w.godwit(t, 0, "get", "-q", "s3://bucket/dump", "-O", "-"); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestResumeEndsTheLongDelayOfAnInterruptedTransfer(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	content := strings.Repeat("x", 512<<10)
	var repaired atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(len(content)))
		_, _ = io.WriteString(w, content[1:])
		if repaired.Load() {
			_, _ = io.WriteString(w, "x")
		}
	}))
	defer server.Close()
	w := newCopyWorld(t)
	command := func(ctx context.Context, args ...string) string {
		var out lockedBuffer
		run(ctx, append(args, "--data-dir", w.data), strings.NewReader(""), &out, &out)
		return out.String()
	}
	ctx, interrupt := context.WithTimeout(t.Context(), 3*time.Minute)
	defer interrupt()
	output := make(chan string, 1)
	go func() {
		output <- command(ctx, "get", server.URL+"/f.bin", t.TempDir()+"/", "--id", "f", "--retries", "0", "--retry-for", "14d")
	}()
	for tick := time.Tick(time.Second); !strings.Contains(command(ctx, "transfer", "show", "f", "-o", "json"), "less often"); {
		select {
		case out := <-output:
			t.Fatalf("the retries were not slowed down:\n%s", out)
		case <-tick:
		}
	}
	interrupt()
	<-output
	repaired.Store(true)
	w.godwit(t, 0, "transfer", "resume", "f")
}

func TestKeptInputDoesNotBlockTheNextRun(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	const (
		fixed     = "s3://bucket/dump --id nightly"
		overwrite = fixed + " --if-exists overwrite"
		conflict  = 5
	)
	for name, c := range map[string]struct {
		first, second string
		// up is set if the bucket is available for the first run, and outages is the number of runs that find it down.
		up              bool
		outages         int
		large, fallback bool
		code            int
	}{
		"same ID":                 {first: fixed, second: fixed, outages: 1},
		"same ID, new key":        {first: "s3://bucket/old --id nightly", second: fixed, outages: 1},
		"same ID, two outages":    {first: fixed, second: fixed, outages: 2},
		"overwrite, two outages":  {first: overwrite, second: overwrite, outages: 2},
		"large, two outages":      {first: overwrite, second: overwrite, outages: 2, large: true},
		"other endpoint":          {first: "s3://bucket/dump", second: "s3://bucket/dump", outages: 1, fallback: true},
		"same ID, other endpoint": {first: overwrite, second: overwrite, outages: 1, large: true, fallback: true},

		"completed":                   {first: overwrite, second: overwrite, up: true, code: conflict},
		"not started":                 {first: fixed + " --no-start", second: fixed, up: true, code: conflict},
		"not started, other endpoint": {first: fixed + " --no-start", second: "s3://bucket/dump", up: true, fallback: true, code: conflict},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			put := func(want int, args, input string) {
				t.Helper()
				var out lockedBuffer
				all := append(strings.Fields("put - --retries 0 "+args), "--data-dir", w.data)
				if code := run(t.Context(), all, strings.NewReader(input), &out, &out); code != want {
					t.Fatalf("put - %s: got exit code %d, want %d:\n%s", args, code, want, out.String())
				}
			}
			input := "first"
			if c.large {
				input = string(noise(1, 20<<20))
			}
			if c.up {
				put(0, c.first, input)
			}
			for range c.outages {
				w.failRequests("", math.MaxInt32)
				put(1, c.first, input)
			}
			if c.fallback {
				t.Setenv("AWS_ENDPOINT_URL", s3test.NewFake(t).Endpoint)
			} else if c.outages > 0 {
				w.failRequests("", 0)
			}
			put(c.code, c.second, "second")
			if c.code != 0 {
				return
			}
			if got := w.godwit(t, 0, "get", "-q", "s3://bucket/dump", "-O", "-"); got != "second" {
				t.Errorf("got %.20q, want the second input", got)
			}
		})
	}
}
