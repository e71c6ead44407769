//go:build integration || race

package node

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// stoppable is a node of a simulation that a test can stop as SIGTERM does.
type stoppable struct {
	*Node
	cancel context.CancelFunc
	ended  chan error
}

func newStoppable(cfg config.Config) (*stoppable, error) {
	n, err := New(cfg)
	return &stoppable{Node: n, ended: make(chan error, 1)}, err
}

func (n *stoppable) Run(ctx context.Context) error {
	ctx, n.cancel = context.WithCancel(ctx)
	defer n.cancel()
	err := n.Node.Run(ctx)
	n.ended <- err
	return err
}

// slowReader delays each read by a tenth of a second.
type slowReader struct{ io.ReadSeeker }

func (r slowReader) Read(p []byte) (int, error) {
	time.Sleep(100 * time.Millisecond)
	return r.ReadSeeker.Read(p[:min(len(p), 1000)])
}

func TestStopWaitsOnlyForJobsThatCannotResume(t *testing.T) {
	const running = 2 * time.Second // when the node is stopped
	for name, tc := range map[string]struct {
		// post is how long the POST takes, or 0 for none.
		post, stopMin, stopMax time.Duration
		alone                  bool
		want                   pb.Transfer_Status
	}{
		"no POST":            {stopMax: 2 * time.Second},
		"no POST, alone":     {stopMax: 2 * time.Second, alone: true},
		"a short POST":       {post: 20 * time.Second, stopMin: 17 * time.Second, stopMax: 19 * time.Second, want: pb.Transfer_COMPLETED},
		"a short one, alone": {post: 20 * time.Second, stopMin: 17 * time.Second, stopMax: 19 * time.Second, want: pb.Transfer_COMPLETED, alone: true},
		"a long POST":        {post: 40 * time.Second, stopMin: finishTimeout, stopMax: 22 * time.Second, want: pb.Transfer_FAILED},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.Simulate(t, newStoppable, func(s *nodetest.Simulation[*stoppable]) {
				var posts atomic.Int32
				addr, err := s.Servers.Serve(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if r.Method == http.MethodPost {
						posts.Add(1)
						_, _ = io.Copy(io.Discard, r.Body)
						time.Sleep(tc.post)
						return
					}
					w.Header().Set("ETag", `"1"`)
					http.ServeContent(w, r, "a.bin", time.Time{}, slowReader{strings.NewReader(strings.Repeat("x", 1<<20))})
				}))
				s.Check(err)
				body := filepath.Join(s.Shared.Root, "body")
				s.Check(os.WriteFile(body, []byte("content"), 0o600))
				c := s.Client(s.Start(nodetest.IP1))
				if !tc.alone { // the first node gets all jobs
					c = s.Client(s.Start(nodetest.IP2))
					s.Must(c.Cordon(s.Context(), nodetest.IP2))
				}
				time.Sleep(15 * time.Second)
				s.After(c, 0, &pb.Transfer{
					Id:          "get",
					Source:      &pb.Endpoint{Url: "http://" + addr + "/a.bin"},
					Destination: &pb.Endpoint{Url: "file://" + s.Shared.Root + "/a.bin"},
				})
				if tc.post > 0 {
					s.After(c, 0, &pb.Transfer{
						Id:          "post",
						Source:      &pb.Endpoint{Url: "file://" + body},
						Destination: &pb.Endpoint{Url: "http://" + addr + "/hook"},
						Method:      "POST",
					})
				}
				time.Sleep(running)

				first := s.Nodes[nodetest.IP1]
				began := time.Now()
				first.cancel()
				if !tc.alone && tc.post > 0 {
					time.Sleep(3 * time.Second)
					if got := s.Get(c, "get").GetOwner().GetNode(); got != nodetest.IP2 {
						s.Errorf("the resumable download is on %q while the POST finishes, want it on the other node", got)
					}
				}
				s.Check(<-first.ended)
				took := time.Since(began)
				s.Log("the stop took", took)
				if took < tc.stopMin || took > tc.stopMax {
					s.Errorf("the stop took %v, want %v to %v", took, tc.stopMin, tc.stopMax)
				}
				if tc.post == 0 {
					return
				}
				if tc.alone {
					c = s.Client(s.Start(nodetest.IP2, joining()))
				} else {
					s.Must(c.Uncordon(s.Context(), nodetest.IP2))
				}
				time.Sleep(15 * time.Second)
				if got := s.Get(c, "post"); got.GetStatus() != tc.want || posts.Load() != 1 {
					s.Errorf("after %d requests the POST is %v, want 1 and %v", posts.Load(), got, tc.want)
				}
			})
		})
	}
}

func TestStopDoesNotWaitForSync(t *testing.T) {
	nodetest.Simulate(t, newStoppable, func(s *nodetest.Simulation[*stoppable]) {
		from := filepath.Join(s.Shared.Root, "from")
		s.Check(os.Mkdir(from, 0o700))
		s.Check(os.WriteFile(filepath.Join(from, "a"), make([]byte, 2<<20), 0o600))
		c := s.Client(s.Start(nodetest.IP1))
		time.Sleep(15 * time.Second)
		template := nodetest.Between("", "file://"+from+"/", "file://"+s.Shared.Root+"/to/")
		template.LimitRate = 20 << 10
		s.Must(c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: &pb.Sync{Name: "s", Template: template}, Run: true}))
		time.Sleep(5 * time.Second)

		n := s.Nodes[nodetest.IP1]
		began := time.Now()
		n.cancel()
		s.Check(<-n.ended)
		if took := time.Since(began); took > 2*time.Second {
			s.Errorf("the stop took %v, want at most 2s", took)
		}
	})
}
