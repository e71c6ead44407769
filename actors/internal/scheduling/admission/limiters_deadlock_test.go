package admission

import (
	"context"
	"testing"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
)

// copyBetween holds a connection to the destination while it opens the source, as an upload does.
func (c *limitedCluster) copyBetween(node int, from, to hostlimit.Key) error {
	ctx, cancel := context.WithTimeout(c.Context(), 3*time.Minute)
	defer cancel()
	login := hostgate.Login{Namespace: namespace.Default}
	ctx = c.limiters[node].Context(ctx, hostgate.Call{Host: to, Login: login, Writes: true})
	upload, err := hostgate.Enter(ctx, hostgate.Request{})
	if err != nil {
		return err
	}
	defer upload.Leave()
	time.Sleep(time.Second)
	ctx = c.limiters[node].Context(ctx, hostgate.Call{Host: from, Login: login})
	source, err := hostgate.Enter(ctx, hostgate.Request{})
	source.Leave()
	return err
}

func TestOppositeCopiesDoNotDeadlock(t *testing.T) {
	inLimitedCluster(t, hostlimit.Limits{Connections: 1}, func(c *limitedCluster) {
		hosts := []hostlimit.Key{"a.example", "b.example"}
		for node := range hosts {
			c.senders.Go(func() {
				if err := c.copyBetween(node, hosts[node], hosts[1-node]); err != nil {
					c.Errorf("the copy on node %d has ended with %v, want success", node, err)
				}
			})
		}
		c.senders.Wait()
	})
}

func TestRateIsLeasedWhenOtherNodesHoldAllConnections(t *testing.T) {
	now := time.Unix(1000, 0)
	limit := newHostLimit(now.Add(-time.Minute))
	stated := hostlimit.Limits{RequestRate: 10}
	const all = hostlimit.ServerConnections
	twoNodes := leaseParams{limit: all, nodes: 2, members: 2}
	limit.lease("downloads", demand{host: limitedHost, configured: stated, jobs: all, connections: all}, twoNodes, now)
	got := limit.lease("lists", demand{host: limitedHost, configured: stated, jobs: 1, wantedRate: 1}, twoNodes, now)
	if got.rate < 1 {
		t.Errorf("a node with a waiting request has got the rate %v, want at least 1", got.rate)
	}
}
