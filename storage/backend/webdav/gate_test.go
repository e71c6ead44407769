package webdav_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/transfer/hostlimit"
)

func TestListingIsCompleteUnderARateLimit(t *testing.T) {
	speedtest.Slow(t)
	const folders, perSecond = 80, 15
	for _, status := range []int{http.StatusForbidden, http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		for _, roundTrip := range []time.Duration{time.Millisecond, 37 * time.Millisecond, 110 * time.Millisecond} {
			synctest.Test(t, func(t *testing.T) {
				s := newFarServer(t, roundTrip)
				s.addFolders(t, folders)
				s.refusal = status
				var times []time.Time
				s.refuses = func(*http.Request) bool {
					s.mu.Lock()
					defer s.mu.Unlock()
					times = append(times, time.Now())
					return len(times) > perSecond && time.Since(times[len(times)-1-perSecond]) < time.Second
				}
				s.expectListing(t, folders)
				if methods, _ := s.seen(); methods["PROPFIND"] > 2*folders {
					t.Errorf("with %d at %v: got %v, want at most two requests for each folder", status, roundTrip, methods)
				}
			})
		}
	}
}

func TestForbiddenFolderDelaysAListingBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, 40*time.Millisecond)
		s.addFolders(t, 100)
		s.refusal = http.StatusForbidden
		s.refuses = func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/d50/") }
		began := time.Now()
		paths := backendtest.Paths(s.client.List(t.Context(), s.root, backend.ListOptions{Recursive: true}))
		failures := strings.Count(strings.Join(paths, ""), "!")
		if took := time.Since(began); len(paths) != 100 || failures != 1 || took > 2*time.Second {
			t.Errorf("got %d entries with %d errors in %v, want 100 with 1 in 2s", len(paths), failures, took)
		}
	})
}

func TestRequestsAtTheGateDoNotRepeatAWrongPassword(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, time.Millisecond)
		s.refusal = http.StatusUnauthorized
		s.refuses = func(*http.Request) bool { return true }
		host := hostlimit.KeyOf(s.root.Place)
		s.gates.SetShare(host, hostgate.Share{})
		at := s.root
		at.Place = at.Below("file")
		at.Headers = backendtest.Login("ann", "wrong")
		var all sync.WaitGroup
		for range 10 {
			all.Go(func() { _, _ = s.client.Stat(t.Context(), at) })
		}
		time.Sleep(time.Minute)
		s.gates.SetShare(host, hostgate.Share{Connections: 8, RequestRate: 1})
		all.Wait()
		if methods, _ := s.seen(); methods["HEAD"] != 1 {
			t.Errorf("got %v, want one request", methods)
		}
	})
}

// publishBurst uploads files at the same time, and returns how many have failed.
func (s *farServer) publishBurst(t *testing.T, files int) int {
	var failed atomic.Int32
	var all sync.WaitGroup
	for i := range files {
		all.Go(func() {
			if s.publish(t, fmt.Sprint("f", i)) != "" {
				failed.Add(1)
			}
		})
	}
	all.Wait()
	return int(failed.Load())
}

func TestForbiddenInABurstOfUploadsIsRepeated(t *testing.T) {
	const files = 8
	for _, method := range []string{"PROPFIND", "PUT", "MOVE"} {
		synctest.Test(t, func(t *testing.T) {
			s := newFarServer(t, 40*time.Millisecond)
			s.refusal = http.StatusForbidden
			var requests atomic.Int32
			s.refuses = func(r *http.Request) bool { return r.Method == method && requests.Add(1)/2 == 2 }
			if failed := s.publishBurst(t, files); failed > 0 {
				t.Errorf("%d uploads have failed after 403 for %s", failed, method)
			}
			s.expectListing(t, files)
		})
	}
}

func TestLoginThatMayOnlyReadRepeatsNoUpload(t *testing.T) {
	const files = 8
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, 40*time.Millisecond)
		s.refusal = http.StatusForbidden
		s.refuses = func(r *http.Request) bool { return r.Method != "PROPFIND" }
		failed := s.publishBurst(t, files)
		if got, _ := s.seen(); failed != files || got["PUT"] > 2*files { // the second follows a check of the folder
			t.Errorf("%d uploads have failed after %v, want all after two PUTs each", failed, got)
		}
	})
}
