//go:build integration || race

package systemtest

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/retry"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// The server answers 20 requests immediately, and the next one after 20 s.
func TestLateResponses(t *testing.T) {
	toLogin := func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) }
	alreadyUsed := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("ETag", `W/"18-a"`)
		fmt.Fprint(w, `{"error":"already used"}`)
	}
	for name, tt := range map[string]struct {
		query  string
		change func(*pb.Transfer)
		// again responds to further requests in place of the file.
		again    http.HandlerFunc
		requests int32
		isEarly  bool
	}{
		"plain":                  {requests: 2, isEarly: true},
		"presigned":              {query: "?X-Amz-Signature=0123", requests: 2, isEarly: true},
		"token":                  {query: "?ticket=0123", requests: 1},
		"POST":                   {change: func(m *pb.Transfer) { m.Method = http.MethodPost }, requests: 1},
		"one connection":         {change: func(m *pb.Transfer) { m.Connections = 1 }, requests: 1},
		"only once":              {again: respondWith(http.StatusGone), requests: 3},
		"only once, then a page": {again: portalPage, requests: 3},
		"only once, then login":  {again: toLogin, requests: 3},
		"only once, then JSON":   {again: alreadyUsed, requests: 3},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				var requests atomic.Int32
				var s *unsteadyServer
				s = startUnsteadyServer(t, 8000, func(w http.ResponseWriter, r *http.Request) {
					if r.URL.Path == "/late" {
						if requests.Add(1) == 1 {
							_ = retry.Sleep(r.Context(), 20*time.Second)
						} else if tt.again != nil {
							tt.again(w, r)
							return
						}
					}
					s.serve(w, r)
				})
				n := startLongRetryNode(t)
				for i := range 21 {
					n.start(n.download(fmt.Sprint(i), fmt.Sprint(s.url, "/", i)))
				}
				time.Sleep(5 * time.Second)
				late := n.download("late", s.url+"/late"+tt.query)
				if tt.change != nil {
					tt.change(late)
				}
				n.start(late)
				time.Sleep(5 * time.Second)
				m, reasons, err := n.Explain(t.Context(), "late")
				isExplained := slices.Contains(reasons, "requests repeated because a response was late or slow: 2")
				if err != nil || (m.GetStatus() == pb.Transfer_COMPLETED) != tt.isEarly || isExplained != (tt.again != nil) {
					t.Errorf("after 5 s: %s, %q, %v", m.GetStatus(), reasons, err)
				}
				time.Sleep(time.Minute)
				n.expect("late", pb.Transfer_COMPLETED, false)
				if got, err := os.ReadFile(filepath.Join(n.root, "late")); !bytes.Equal(got, s.content) || requests.Load() != tt.requests {
					t.Errorf("%d bytes arrived after %d requests: %v", len(got), requests.Load(), err)
				}
			})
		})
	}
}

func TestCombinedMirrors(t *testing.T) {
	const good, wrong, slow = "good", "wrong", "slow"
	for _, tt := range []struct {
		sources     []string
		connections int32
		// used is how many sources get requests, and dropped lists those that are blamed.
		used    int
		dropped string
	}{
		{sources: []string{good, good, good}, used: 3},
		{sources: []string{good, good, good}, connections: 1, used: 1},
		{sources: []string{slow, good, good}, used: 3},
		{sources: []string{good, wrong, good}, used: 3},
		{sources: []string{wrong, good, good}, used: 3, dropped: "1"},
		{sources: []string{wrong, wrong, good}, used: 3, dropped: "12"},
	} {
		t.Run(fmt.Sprint(tt.sources, tt.connections), func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				root := speedtest.MemoryDir(t)
				node := startNode(t, config.Config{FileRoots: []string{root}, EgressAllow: []string{"127.0.0.0/8"}})
				c := nodetest.Must(client.New(client.Config{Servers: []string{node.Addr()}, HTTPClient: nodetest.HTTPClient(node)}))(t)
				var origins []*webtest.Origin
				var ends []*pb.Endpoint
				for _, kind := range tt.sources {
					opts := webtest.Options{Size: 12 << 20, Seed: 1, Behavior: webtest.Behavior{Rate: 1 << 20, Latency: 20 * time.Millisecond}}
					switch kind {
					case wrong:
						opts.Seed = 2
					case slow:
						opts.Behavior.Rate = 8 << 10
					}
					o := nodetest.StartOrigin(t, opts)
					origins = append(origins, o)
					ends = append(ends, &pb.Endpoint{Url: o.URL("/f")})
				}
				right := origins[len(origins)-1]
				want := nodetest.Between("t", ends[0].GetUrl(), "file://"+root+"/f")
				want.Mirrors = ends[1:]
				want.Checksums = &pb.Checksums{Sha256: right.SHA256()}
				want.Connections = tt.connections
				want.PartSize = 1 << 20
				nodetest.Must(c.Create(t.Context(), want, true))(t)
				time.Sleep(time.Minute) // the slow source needs two minutes for a part
				m, reasons, err := c.Explain(t.Context(), "t")
				if m.GetStatus() != pb.Transfer_COMPLETED {
					t.Fatalf("%v, %v", m, err)
				}
				nodetest.CheckContent(t, root+"/f", right)
				var dropped strings.Builder
				for _, reason := range reasons {
					if rest, ok := strings.CutPrefix(reason, "dropped source "); ok {
						dropped.WriteByte(rest[0])
					}
				}
				used := slices.DeleteFunc(origins, func(o *webtest.Origin) bool { return len(o.Requests()) == 0 })
				if len(used) != tt.used || dropped.String() != tt.dropped {
					t.Errorf("%d sources were used: %q", len(used), reasons)
				}
				metrics := nodetest.Get(t, nodetest.HTTPClient(node), "http://"+node.Addr()+"/metrics", http.StatusOK)
				if hasNone := strings.Contains(metrics, "\ngodwit_repeated_slow_requests_total 0\n"); hasNone == slices.Contains(tt.sources, slow) {
					t.Errorf("no slow response was counted: %t", hasNone)
				}
			})
		})
	}
}
