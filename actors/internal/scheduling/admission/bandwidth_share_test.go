package admission

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

// cluster is a set of nodes that use one link. The first node that is believed to be alive grants
// the link's bytes.
type cluster struct {
	nodes []*Links
	// dead is how many nodes have crashed, starting with the first; known is how many of these
	// crashes the other nodes have detected. Requests to a crashed node get no response.
	dead, known atomic.Int32
	lost        bool
}

func newCluster(t *testing.T, nodes int, timetable string) *cluster {
	c := &cluster{}
	for range nodes {
		l := NewLinks()
		l.Set(LinksConfig{Links: []*link.Link{newLink(t, "lte", timetable)}})
		l.Share(LinkSharing{Nodes: func() int { return nodes - int(c.known.Load()) }, Ask: c.ask})
		c.nodes = append(c.nodes, l)
	}
	return c
}

func (c *cluster) ask(ctx context.Context, name string, d request.Direction, n int64) error {
	first := c.known.Load()
	switch {
	case first == c.dead.Load():
		return c.nodes[first].Grant(ctx, name, d, n)
	case c.lost:
		<-ctx.Done()
		return ctx.Err()
	}
	return errors.New("connection refused")
}

// TestNodesShareLinkBandwidth has three nodes use a link of 20 MiB/s. The granting node crashes: either its
// process, which the other nodes notice immediately, or its whole machine.
func TestNodesShareLinkBandwidth(t *testing.T) {
	for name, tt := range map[string]struct {
		lost    bool
		unknown time.Duration
		least   int64
	}{
		"process": {false, 100 * time.Millisecond, 95},
		"machine": {true, 2 * time.Second, 75},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				defer time.Sleep(5 * time.Second) // wait for all goroutines to exit
				const rate = 20 * mib
				c := newCluster(t, 3, "20M")
				c.lost = tt.lost
				var moved [3]*atomic.Int64
				var stops [3]context.CancelFunc
				for i, node := range c.nodes {
					var ctx context.Context
					ctx, stops[i] = context.WithCancel(t.Context())
					defer stops[i]()
					moved[i] = move(ctx, node, "a.example", request.Download)
				}
				time.Sleep(time.Second)
				var sums []int64
				for tenth := range 400 {
					switch tenth {
					case 150:
						stops[0]()
						c.dead.Store(1)
						time.AfterFunc(tt.unknown, func() { c.known.Store(1) })
					}
					sums = append(sums, moved[0].Load()+moved[1].Load()+moved[2].Load())
					time.Sleep(100 * time.Millisecond)
				}
				least := int64(1 << 62)
				most := int64(0)
				for i := 100; i < len(sums); i++ {
					least = min(least, sums[i]-sums[i-100])
					most = max(most, sums[i]-sums[i-100])
				}
				t.Logf("%.2f to %.2f", float64(least)/rate/10, float64(most)/rate/10)
				// The total may exceed the rate for these reasons. Until both nodes have noticed
				// the crash, one may use its half of the rate for fallbackTime while the other
				// grants the whole rate (2.5 % over ten seconds). The new account starts with a
				// full burst (2 %). Each node keeps a block in reserve (1 %). The bytes of the
				// crashed node add another 1 %.
				if least < 10*rate*tt.least/100 || most > 10*rate*110/100 {
					t.Errorf("%d to %d bytes in ten seconds, want %d", least, most, 10*rate)
				}
			})
		})
	}
}
