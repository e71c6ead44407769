//go:build integration || race

package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// strictServer responds with a bare 429 once it has served allowedRate requests within a second.
type strictServer struct {
	mu      sync.Mutex
	served  []time.Time
	refused int
}

const allowedRate = 20

func (s *strictServer) admit() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.served); n >= allowedRate && time.Since(s.served[n-allowedRate]) < time.Second {
		s.refused++
		return false
	}
	s.served = append(s.served, time.Now())
	return true
}

func (s *strictServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	admitted := s.admit()
	time.Sleep(20 * time.Millisecond)
	if !admitted {
		w.WriteHeader(http.StatusTooManyRequests)
		return
	}
	http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader(r.URL.Path))
}

// downloadFromStrictServer creates the downloads t0, t1 and so on.
func (s *simulation) downloadFromStrictServer(c *client.Client, files int) *strictServer {
	server := &strictServer{}
	if _, err := s.Servers.Serve(":80", server); err != nil {
		s.Fatal(err)
	}
	s.downloadMany(c, files)
	return server
}

func TestClusterKeepsToWhatAServerAllows(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	const files = 600
	for name, test := range map[string]struct{ stated, refused float64 }{"learned": {0, 0.2}, "stated": {allowedRate, 0.01}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				c := s.StartNodes(3, func(cfg *config.Config) {
					if test.stated > 0 {
						cfg.Hosts = map[string]config.HostLimits{nodetest.ServersIP: {RequestRate: test.stated}}
					}
				})
				began := time.Now()
				server := s.downloadFromStrictServer(c, files)
				limit := files * time.Second / allowedRate * 3 / 2
				time.Sleep(time.Until(began.Add(limit)))
				for i := range files {
					if got := s.Get(c, fmt.Sprint("t", i)); got.GetStatus() != pb.Transfer_COMPLETED {
						s.Errorf("after %v a transfer is %v, want it completed", limit, got)
						break
					}
				}
				server.mu.Lock()
				defer server.mu.Unlock()
				took := server.served[len(server.served)-1].Sub(began)
				if took > limit {
					s.Errorf("the requests took %v, want at most %v", took, limit)
				}
				requests := server.refused + len(server.served)
				s.Logf("%d of %d requests were refused in %v", server.refused, requests, took)
				if got := float64(server.refused) / float64(requests); got > test.refused {
					s.Errorf("%.3f of the requests were refused, want at most %v", got, test.refused)
				}
			})
		})
	}
}

func TestClusterShowsTheRateThatLimitsIt(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		const files = 30
		c := s.StartNodes(2, func(cfg *config.Config) {
			cfg.Hosts = map[string]config.HostLimits{nodetest.ServersIP: {RequestRate: 2}}
		})
		s.downloadFromStrictServer(c, files)
		time.Sleep(5 * time.Second)
		const want = "the request rate limit for " + nodetest.ServersIP + " (--request-rate 2)"
		engine := s.Nodes["10.0.0.1"].engine
		hosts, err := engine.Hosts(s.Context())
		if err != nil || len(hosts) == 0 || hosts[0].Bottleneck() != want || len(hosts[0].Waiting) != 2 {
			s.Errorf("the hosts are %+v (%v), want two nodes that wait for %s", hosts, err, want)
		}
		var all []string
		for i := range files {
			_, reasons, err := engine.Explain(s.Context(), fmt.Sprint("t", i))
			if err != nil {
				s.Fatal(err)
			}
			all = append(all, reasons...)
		}
		if !slices.Contains(all, "the speed is limited by "+want) {
			s.Errorf("the explanations are %q, want one with %s", all, want)
		}
	})
}

const bucketRoundTrip = 200 * time.Millisecond

// fillDistantBucket puts small files into the bucket lake, whose requests take bucketRoundTrip.
func (s *simulation) fillDistantBucket(files int) {
	for i := range files {
		put := httptest.NewRequest(http.MethodPut, fmt.Sprintf("/lake/%05d", i), strings.NewReader("content"))
		s.Store.ServeHTTP(httptest.NewRecorder(), put)
	}
	s.Store.SetFaults(func(call s3test.Call) s3test.Fault {
		if !strings.HasPrefix(call.Name, "lake/") {
			return s3test.Fault{}
		}
		arrived := make(chan struct{})
		time.AfterFunc(bucketRoundTrip, func() { close(arrived) })
		return s3test.Fault{Wait: arrived}
	})
}

// syncDistantBucket returns how long a cluster takes for the files of a distant bucket.
func (s *simulation) syncDistantBucket(c *client.Client, files int) time.Duration {
	s.fillDistantBucket(files)
	began := time.Now()
	last := &pb.Sync{Name: "lake", Template: nodetest.Between("", "s3://lake/", "file://"+s.Shared.Root+"/copy/")}
	if _, err := c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: last, Run: true}); err != nil {
		s.Fatal(err)
	}
	for now, err := range c.WatchSync(s.Context(), "lake", 1) {
		if err != nil {
			s.Fatal(err)
		}
		last = now
	}
	if last.GetStatus() != pb.Sync_COMPLETED || s.Store.Calls("GetObject") < files {
		s.Fatalf("the sync is %v, want %d copied files", last, files)
	}
	return time.Since(began)
}

// timeOnNodes returns how long a sync of a distant bucket takes.
func timeOnNodes(t *testing.T, nodes, files int, change ...func(*config.Config)) (took time.Duration) {
	t.Run(fmt.Sprint(nodes), func(t *testing.T) { // returns when its parallel subtest has ended
		t.Run("nodes", func(t *testing.T) {
			simulate(t, func(s *simulation) { took = s.syncDistantBucket(s.StartNodes(nodes, change...), files) })
		})
	})
	t.Logf("%d files on %d nodes took %v", files, nodes, took)
	return took
}

// Two pages are listed before the first copy, so one node needs 2 + 16 round trips at least, and four need 2 + 4.
func TestEachNodeHasItsOwnConnectionsToABucket(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for nodes, roundTrips := range map[int]time.Duration{1: 20, 4: 8} {
		if took := timeOnNodes(t, nodes, speedtest.Size(4000, 400)); took > roundTrips*bucketRoundTrip {
			t.Errorf("%d nodes took %v, want at most %d round trips", nodes, took, roundTrips)
		}
	}
}

func TestFourNodesWithFewConnectionsAreThreeTimesAsFast_Long(t *testing.T) {
	speedtest.Long(t)
	leastMemory := func(cfg *config.Config) { cfg.MemoryBudget = config.MinMemoryBudget }
	one := timeOnNodes(t, 1, 4000, leastMemory)
	if four := timeOnNodes(t, 4, 4000, leastMemory); 3*four > one {
		t.Errorf("four nodes took %v, want at most a third of %v", four, one)
	}
}

func TestSlotsDoNotLimitSmallDownloadsFromABucket(t *testing.T) {
	speedtest.Full(t)
	files := speedtest.Size(640, 320)
	simulate(t, func(s *simulation) {
		s.fillDistantBucket(files)
		c := s.StartNodes(1)
		var all sync.WaitGroup
		for i := range files {
			name := fmt.Sprintf("%05d", i)
			all.Go(func() { s.After(c, 0, nodetest.Between("t"+name, "s3://lake/"+name, "file://"+s.Shared.Root+"/"+name)) })
		}
		all.Wait()
		time.Sleep(7 * bucketRoundTrip) // in which 32 slots would copy 224 files
		if copied, _ := filepath.Glob(s.Shared.Root + "/0*"); len(copied) != files {
			s.Errorf("%d files were copied, want %d", len(copied), files)
		}
	})
}
