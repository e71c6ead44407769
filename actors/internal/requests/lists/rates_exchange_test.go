package lists

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/request"
)

// rateCluster delivers reports of rates. A call to a member without a Lister gets no response.
type rateCluster struct {
	Cluster
	topology placement.Topology
	listers  map[string]*Lister
	calls    atomic.Int64
}

func (c *rateCluster) Topology() *placement.Topology { return &c.topology }

func (c *rateCluster) Call(ctx context.Context, to placement.Member, _ string, req, _ proto.Message) error {
	c.calls.Add(1)
	l, responds := c.listers[to.Name]
	if !responds {
		<-ctx.Done()
		return ctx.Err()
	}
	_, err := l.ServeRates(ctx, req.(*clusterpb.RatesCall))
	return err
}

// exchangeRates has the responding nodes of a cluster move 100 bytes per second each, and checks the history
// on each of them. It returns the number of calls per node and interval.
func exchangeRates(t *testing.T, responding, silent int) float64 {
	t.Helper()
	const rate = 100
	c := &rateCluster{listers: map[string]*Lister{}}
	for n := range responding + silent {
		name := fmt.Sprintf("n%02d", n)
		c.topology.Members = append(c.topology.Members, placement.Member{Name: name, State: placement.Alive})
		if n < responding {
			c.listers[name] = New(Config{Node: name, Cluster: c, Throughput: &Throughput{}})
		}
	}
	for _, l := range c.listers {
		go l.ReportRates(t.Context())
		go l.ForwardRates(t.Context())
	}
	intervals := len(c.topology.Members) // each node is the collector once
	for range intervals * window {
		for _, l := range c.listers {
			l.cfg.Throughput.Transferred("default", request.Kinds[0], rate)
		}
		<-time.After(time.Second)
	}
	<-time.After(rateInterval - time.Second)
	want := slices.Repeat([]int64{int64(responding * rate)}, intervals)
	for name, l := range c.listers {
		if got := l.ratesIn("default").Rates; !slices.Equal(got, want) {
			t.Errorf("the history on %s is %v, want %v", name, got, want)
		}
	}
	return float64(c.calls.Load()) / float64(responding*intervals)
}

func TestCallsForRatesDoNotGrowWithTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if calls := exchangeRates(t, 20, 0); calls > 2 {
			t.Errorf("each of 20 busy nodes made %.1f calls in an interval, want at most 2", calls)
		}
	})
}

func TestRatesArriveAlthoughTheCollectorIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { exchangeRates(t, 3, 1) })
}
