//go:build integration || race

package node

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	"godwit/transfer/hostlimit"
)

// ban refuses all requests for a time, from the tenth on.
type ban struct {
	status     int
	retryAfter string
	length     time.Duration

	requests, refused atomic.Int32
	end               atomic.Int64
}

// refusal returns the status for a request, or 0 if it is served.
func (b *ban) refusal() int {
	if b.requests.Add(1) == 10 {
		b.end.Store(time.Now().Add(b.length).UnixNano())
	}
	if time.Now().UnixNano() >= b.end.Load() {
		return 0
	}
	b.refused.Add(1)
	return b.status
}

func (b *ban) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if status := b.refusal(); status != 0 {
		w.Header().Set("Retry-After", b.retryAfter)
		w.WriteHeader(status)
		return
	}
	http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader(r.URL.Path))
}

func TestHostThatSaysStopIsLeftAlone(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	const files = 40
	for name, tc := range map[string]struct {
		ban   *ban
		nodes int
		most  int32
	}{
		"bare 429":        {&ban{status: 429, length: 10 * time.Minute}, 1, 20},
		"403 with a time": {&ban{status: 403, retryAfter: "600", length: 10 * time.Minute}, 1, 1},
		"three nodes":     {&ban{status: 429, retryAfter: "60", length: time.Minute}, 3, 3},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				c := s.StartNodes(tc.nodes, func(cfg *config.Config) {
					cfg.Hosts = map[string]config.HostLimits{nodetest.ServersIP: {RequestRate: 3}}
				})
				if _, err := s.Servers.Serve(":80", tc.ban); err != nil {
					s.Fatal(err)
				}
				s.downloadMany(c, files)
				time.Sleep(tc.ban.length)
				engine := s.Nodes["10.0.0.1"].engine
				if hosts, err := engine.Hosts(s.Context()); err != nil || len(hosts) == 0 || hosts[0].Cause() != hostlimit.ByRefusals {
					s.Errorf("during the ban the hosts are %+v (%v), want one that is limited by refusals", hosts, err)
				}
				all := ""
				for i := range files {
					_, reasons, _ := engine.Explain(s.Context(), fmt.Sprint("t", i))
					all += fmt.Sprintln(reasons)
				}
				if !strings.Contains(all, "throttling by ") || strings.Contains(all, "--request-rate") {
					s.Errorf("the explanations are\n%swant the ban as the cause", all)
				}
				time.Sleep(2 * time.Minute)
				s.expectDownloaded(c, files)
				s.Logf("the ban got %d requests", tc.ban.refused.Load())
				if tc.ban.refused.Load() > tc.most {
					s.Errorf("want at most %d", tc.most)
				}
			})
		})
	}
}

func TestSyncOutlastsABan(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		const connections = 4
		b := &ban{status: http.StatusTooManyRequests, length: 10 * time.Minute}
		from := s.serveFolder(s.FolderWith(60), b.refusal)
		api := s.Start("10.0.0.1", func(c *config.Config) { c.HostConnections = connections })
		s.syncWithin(12*time.Minute, api, "banned", from, "file://"+s.Shared.Root+"/copy/")
		if got := b.refused.Load(); got == 0 || got > connections+20 {
			s.Errorf("the ban got %d requests, want 1 to %d", got, connections+20)
		}
	})
}
