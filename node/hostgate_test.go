//go:build integration || race

package node

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"
	"golang.org/x/time/rate"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// serveFolder serves a folder with WebDAV, and returns its URL. A request gets the status that refusal returns,
// unless that is 0.
func (s *simulation) serveFolder(folder string, refusal func() int) string {
	files := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
	addr, err := s.Servers.Serve(":8088", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status := refusal()
		time.Sleep(5 * time.Millisecond)
		if status != 0 {
			w.WriteHeader(status)
			return
		}
		files.ServeHTTP(w, r)
	}))
	if err != nil {
		s.Fatal(err)
	}
	return "webdav://" + addr + "/"
}

// syncWithin runs a sync, which must complete in the given time.
func (s *simulation) syncWithin(limit time.Duration, api, name, from, to string) {
	s.Helper()
	c := s.Client(api)
	m := &pb.Sync{Name: name, Template: nodetest.Between("", from, to)}
	_, err := c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: m, Run: true})
	began := time.Now()
	for err == nil && m.GetStatus() != pb.Sync_COMPLETED && time.Since(began) < limit {
		time.Sleep(limit / 50)
		m, err = c.Sync(s.Context(), name)
	}
	if m.GetStatus() != pb.Sync_COMPLETED {
		s.Errorf("after %v the sync is %v, %v; want it completed", limit, m, err)
	}
	s.Logf("the sync has taken %v", time.Since(began))
}

func TestSyncAdaptsToARateLimit(t *testing.T) {
	speedtest.Full(t)
	for name, tc := range map[string]struct {
		status, perSecond, burst, files, percent int
		limit                                    time.Duration
	}{
		"429":                 {http.StatusTooManyRequests, 20, 20, 400, 20, 28500 * time.Millisecond},
		"503 without a burst": {http.StatusServiceUnavailable, 10, 1, 90, 40, 25 * time.Second},
		"one per second":      {http.StatusServiceUnavailable, 1, 1, 90, 66, 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				limiter := rate.NewLimiter(rate.Limit(tc.perSecond), tc.burst)
				var requests, refused atomic.Int64
				from := s.serveFolder(s.FolderWith(tc.files), func() int {
					requests.Add(1)
					if limiter.Allow() {
						return 0
					}
					refused.Add(1)
					return tc.status
				})
				to := filepath.Join(s.Shared.Root, "copy")
				s.syncWithin(tc.limit, s.Start("10.0.0.1"), "limited", from, "file://"+to+"/")
				copied, _ := os.ReadDir(to)
				s.Logf("%d of %d requests were refused", refused.Load(), requests.Load())
				if len(copied) != tc.files || 100*refused.Load() > int64(tc.percent)*requests.Load() {
					s.Errorf("got %d files, want %d with at most %d %% refused", len(copied), tc.files, tc.percent)
				}
			})
		})
	}
}

func TestCopiesWithinAHostWithOneConnection(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		folder := s.FolderWith(5)
		large := bytes.Repeat([]byte("0123456789"), 2<<20)
		if err := os.WriteFile(filepath.Join(folder, "large"), large, 0o600); err != nil {
			s.Fatal(err)
		}
		server := s.serveFolder(s.Shared.Root, func() int { return 0 })
		api := s.Start("10.0.0.1", func(c *config.Config) { c.HostConnections = 1 })
		last := filepath.Join(s.Shared.Root, "last")
		way := []string{server + filepath.Base(folder), server + "second", "s3://lake/a", "s3://lake/b", "file://" + last}
		for i, to := range way[1:] {
			s.syncWithin(4*time.Second, api, fmt.Sprint("step", i), way[i]+"/", to+"/")
		}
		if got, err := os.ReadFile(filepath.Join(last, "large")); !bytes.Equal(got, large) {
			s.Errorf("got %d bytes, %v; want the %d of the source", len(got), err, len(large))
		}
	})
}
