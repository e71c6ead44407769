package s3

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/retry"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
)

// pagingServer lists its keys in the given order, in virtual time. It applies start-after as a filter, and its token is
// the index of the next key that passes.
type pagingServer struct {
	keys         []string
	ignoresStart bool
	// Requests fail from busyFrom until busyUntil.
	busyFrom, busyUntil time.Time
	pages               atomic.Int32
}

const pageTime = 100 * time.Millisecond

func numberedKeys(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("%05d", i))
	}
	return keys
}

func (s *pagingServer) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if now := time.Now(); now.After(s.busyFrom) && now.Before(s.busyUntil) {
		w.WriteHeader(http.StatusServiceUnavailable)
		return w.Result(), nil
	}
	time.Sleep(pageTime)
	s.pages.Add(1)
	query := r.URL.Query()
	first, _ := strconv.Atoi(query.Get("continuation-token"))
	room, _ := strconv.Atoi(query.Get("max-keys"))
	fmt.Fprint(w, "<ListBucketResult>")
	for i := first; i < len(s.keys); i++ {
		if s.keys[i] <= query.Get("start-after") && !s.ignoresStart {
			continue
		}
		if room == 0 {
			fmt.Fprintf(w, "<NextContinuationToken>%d</NextContinuationToken>", i)
			break
		}
		fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", s.keys[i])
		room--
	}
	fmt.Fprint(w, "</ListBucketResult>")
	return w.Result(), nil
}

func (s *pagingServer) list(t *testing.T, opts backend.ListOptions) []string {
	t.Helper()
	store, err := New(Config{
		Endpoint:      "http://127.0.0.1",
		Region:        "us-east-1",
		Keys:          Keys{ID: "id", Secret: "secret"},
		Pool:          backend.NewBufferPool(64 << 20),
		WrapTransport: func(http.RoundTripper) http.RoundTripper { return s },
	})
	if err != nil {
		t.Fatal(err)
	}
	opts.Recursive = true
	return backendtest.Paths(store.List(t.Context(), backend.At("s3://bucket/"), opts))
}

func TestRangesHideNoKey(t *testing.T) {
	speedtest.Slow(t)
	const border = 13_000
	sorted := numberedKeys(17_000)
	points := func(context.Context, string) iter.Seq2[string, int64] {
		return func(yield func(string, int64) bool) { yield(sorted[border], border) }
	}
	lateAt := func(i int) []string { return slices.Insert(slices.Clone(sorted), i, "00001.late") }
	failsAt := func(i int) []string { return append(sorted[:i:i], "!list.unsorted") }
	for name, c := range map[string]struct {
		server *pagingServer
		want   []string
		rounds time.Duration
	}{
		"sorted":                       {&pagingServer{keys: sorted}, sorted, 16},
		"start-after is ignored":       {&pagingServer{keys: sorted, ignoresStart: true}, sorted, 17},
		"unsorted after the first key": {&pagingServer{keys: lateAt(border + 2)}, failsAt(border + 2), 16},
		"unsorted in the first page":   {&pagingServer{keys: lateAt(border + 500)}, failsAt(border + 500), 16},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				if got := c.server.list(t, backend.ListOptions{SplitPoints: points}); !slices.Equal(got, c.want) {
					t.Errorf("got %d entries up to %q, want %d up to %q", len(got), got[len(got)-1], len(c.want), c.want[len(c.want)-1])
				}
				if took := time.Since(began); took > c.rounds*pageTime {
					t.Errorf("the listing took %v, want at most %v", took, c.rounds*pageTime)
				}
			})
		})
	}
}

func TestListingThatIsSortedFirstResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &pagingServer{keys: numberedKeys(1500), busyFrom: time.Now(), busyUntil: time.Now().Add(10 * time.Second)}
		got := server.list(t, backend.ListOptions{SortFirst: true, Retry: retry.Policy{Retries: 10, Retryable: retry.IsTemporary}})
		if !slices.Equal(got, server.keys) || server.pages.Load() != 2 {
			t.Errorf("got %d entries from %d pages, want %d from 2", len(got), server.pages.Load(), len(server.keys))
		}
	})
}
