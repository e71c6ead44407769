//go:build integration || race

package systemtest

import (
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// throttle makes the bucket refuse its requests number first to last, among those whose operation has a prefix.
// It returns the count of those requests.
func (w *copyWorld) throttle(op string, first, last int32, retryAfter string) *atomic.Int32 {
	var requests atomic.Int32
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		if !strings.HasPrefix(c.Op, op) {
			return s3test.Fault{}
		}
		if n := requests.Add(1); n < first || n > last {
			return s3test.Fault{}
		}
		return s3test.Fault{Status: http.StatusServiceUnavailable, Code: "SlowDown", Header: http.Header{"Retry-After": {retryAfter}}}
	})
	return &requests
}

// newThrottledWorld has the files a and b in the local folder d, and in s3://bucket/d/.
func newThrottledWorld(t *testing.T) *copyWorld {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	writeFiles(t, ".", map[string]string{"d/a": "1", "d/b": "2"})
	w.cp(t, 0, "d/a", "d/b", "s3://bucket/d/")
	return w
}

func TestCommandsOutlastThrottling_Long(t *testing.T) {
	speedtest.Long(t)
	for _, c := range []struct {
		command, op string
		// first and last are the refused requests. A backend makes four attempts on its own.
		first, last int32
		keys        string
	}{
		{"ls -r s3://bucket/d/", "List", 1, 4, "d/a d/b"},
		{"check d s3://bucket/d", "List", 1, 4, "d/a d/b"},
		{"check d s3://bucket/d/", "List", 1, 4, "d/a d/b"},
		{"check --content --connections 1 d s3://bucket/d/", "GetObject", 2, 5, "d/a d/b"},
		{"rm s3://bucket/d/a", "HeadObject", 1, 4, "d/b"},
		{"rm s3://bucket/d/a", "DeleteObject", 1, 4, "d/b"},
		{"rm -r --yes s3://bucket/d/", "List", 1, 4, ""},
		{"rm -r --yes s3://bucket/d/", "DeleteObject", 2, 5, ""},
		{"cp d/a s3://bucket/new", "HeadObject", 1, 4, "d/a d/b new"},
		{"cp s3://bucket/d/a* s3://bucket/e/", "List", 1, 4, "d/a d/b e/a"},
	} {
		t.Run(c.command+" at "+c.op, func(t *testing.T) {
			w := newThrottledWorld(t)
			requests := w.throttle(c.op, c.first, c.last, "")
			w.godwit(t, 0, strings.Fields(c.command)...)
			keys := strings.Join(slices.Sorted(maps.Keys(w.s3.Objects())), " ")
			if keys = strings.ReplaceAll(keys, "bucket/", ""); keys != c.keys || requests.Load() <= c.last {
				t.Errorf("got %q after %d requests, want %q after more than %d", keys, requests.Load(), c.keys, c.last)
			}
		})
	}
}

func TestLongWaitIsShown(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newThrottledWorld(t)
	for _, c := range []struct{ op, command, wait string }{
		{"List", "ls s3://bucket/d/", "next try in 2s"},
		{"DeleteObject", "rm s3://bucket/d/a", "next try in 2s"},
		{"HeadObject", "cp d/a s3://bucket/new", "retrying in 2s"},
	} {
		w.throttle(c.op, 1, 1, "2")
		out := w.godwit(t, 0, strings.Fields(c.command)...)
		if want := "[store.unavailable], " + c.wait; !strings.Contains(out, want) {
			t.Errorf("%s: got %q, want %q", c.command, out, want)
		}
	}
}

func TestThrottlingIsNeitherSuccessNorAbsence(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	for _, c := range []struct {
		command, op string
		first       int32
		code        int
	}{
		{"cp s3://bucket/d/a* out/", "List", 1, 1},
		{"cp s3://bucket/d/a* out/", "List", 2, 1},
		{"get s3://bucket/d/a* out/", "List", 2, 1},
		{"mv s3://bucket/d/a* out/", "List", 2, 1},
		{"check --content d s3://bucket/d/", "GetObject", 2, 7},
		{"rm -r --yes s3://bucket/d/", "DeleteObject", 2, 7},
	} {
		t.Run(c.command, func(t *testing.T) {
			w := newThrottledWorld(t)
			w.throttle(c.op, c.first, math.MaxInt32, "")
			out := w.godwit(t, c.code, strings.Fields(c.command+" --retries 0")...)
			if want := "SlowDown"; !strings.Contains(out, want) {
				t.Errorf("got %q, want %q", out, want)
			}
		})
	}
}

func TestUnlistedWildcardDoesNotStopOtherSources(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newThrottledWorld(t)
	w.throttle("List", 1, math.MaxInt32, "")
	out := w.cp(t, 7, "--retries", "0", "s3://bucket/d/a*", "d/b", "out/")
	if got, want := filesIn(t, "out"), map[string]string{"b": "2"}; !maps.Equal(got, want) {
		t.Errorf("got the files %v, want %v", got, want)
	}
	if !strings.Contains(out, "s3://bucket/d/a*: ") || !strings.Contains(out, "SlowDown") {
		t.Errorf("got %q, want the wildcard and SlowDown", out)
	}
}

func TestNameLikeAWildcardOutlastsAnOutage(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case requests.Add(1) <= 3: // a listing makes three attempts on its own
			w.WriteHeader(http.StatusBadGateway)
		case r.URL.Path == "/a*b.txt":
			_, _ = w.Write([]byte("1"))
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	out := t.TempDir()
	newCopyWorld(t).godwit(t, 0, "get", server.URL+"/a*b.txt", out+"/")
	if got, want := filesIn(t, out), map[string]string{"a*b.txt": "1"}; !maps.Equal(got, want) {
		t.Errorf("got the files %v, want %v", got, want)
	}
}
