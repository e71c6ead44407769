package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestCoordinatorsThatDoNotAnswer runs two nodes that see each other but cannot exchange requests,
// as if one of them ran a version without connection leases. Transfers must still run if the other
// node coordinates the connections to their host, even if there are more such hosts than a node has
// slots.
func TestCoordinatorsThatDoNotAnswer(t *testing.T) {
	t.Parallel()
	inCluster(t, 1, 0, func(c *testCluster) {
		c.config = func(cfg *actors.Config) { cfg.Slots = 2 }
		c.start("n1")
		c.start("n2")
		settle(time.Second)
		c.mu.Lock()
		c.cut.set(func(from, to string) bool { return from != to })
		c.mu.Unlock()
		var ids []string
		for i := range 16 {
			id := fmt.Sprintf("t%03d", i)
			spec := c.spec(id, func(s *request.Spec) { s.Source.Place = place.Of(fmt.Sprintf("https://h%d.example/x", i)) })
			if _, _, err := c.systems["n1"].Create(c.Context(), spec, true); err == nil {
				ids = append(ids, id)
			}
		}
		settle(15 * time.Second)
		if len(ids) == 0 {
			t.Error("n1 has no shard")
		}
		for _, id := range ids {
			c.want(c.systems["n1"], id, transfer.PhaseCompleted)
		}
	})
}

// TestDelayedHoldNoConnections checks that while a transfer waits for a retry, other nodes can use
// the only connection to its host.
func TestDelayedHoldNoConnections(t *testing.T) {
	t.Parallel()
	inCluster(t, 1, 0, func(c *testCluster) {
		c.config = func(cfg *actors.Config) { cfg.HostRules = actorstest.HostConnections(1) }
		for i := range 3 {
			c.start(fmt.Sprintf("n%d", i+1))
		}
		settle(5 * time.Second)
		c.source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if req.URL == "https://origin.example/t000" {
				return actorstest.Answer{Err: errcode.Errorf(errcode.Reset, "as ever")}
			}
			return actorstest.Answer{}
		}
		c.create(c.any(0), c.spec("t000", oneConnection, func(s *request.Spec) { s.Retries = 30 }), true)
		for wait := time.Duration(0); wait < 30*time.Second; wait = time.Until(c.get(c.any(0), "t000").State.NotBefore) {
			settle(time.Second)
		}
		// The transfer's node holds the connection again, for another transfer.
		at := c.get(c.any(0), "t000").Node
		other := ""
		for i := 1; other != at; i++ {
			id := fmt.Sprintf("t%03d", i)
			c.create(c.any(i), c.spec(id, oneConnection), true)
			other = c.completed(c.any(i), id).Node
		}
		settle(3 * time.Second)
		for i := range 12 {
			c.create(c.any(i), c.spec(fmt.Sprintf("u%03d", i), oneConnection), true)
		}
		settle(3 * time.Second)
		for i := range 12 {
			id := fmt.Sprintf("u%03d", i)
			if got := c.get(c.any(i), id); got.State.Phase != transfer.PhaseCompleted {
				t.Errorf("%s is %s on %s, and t000 waits on %s", id, got.State.Phase, got.Node, at)
			}
		}
	})
}

// TestHostLimitOfLaterTransfers creates transfers one after another: the first ones use
// several connections, and close some before the later ones open any.
func TestHostLimitOfLaterTransfers(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			inCluster(t, 8, 0, func(c *testCluster) {
				c.config = func(cfg *actors.Config) { cfg.HostRules = actorstest.HostConnections(6) }
				for i := range nodes {
					c.start(fmt.Sprintf("n%d", i+1))
				}
				settle(5 * time.Second)
				c.slow()
				var ids []string
				for i := range 30 {
					ids = append(ids, fmt.Sprintf("t%03d", i))
					c.create(c.any(i), c.spec(ids[i]), true)
					settle(25 * time.Millisecond)
				}
				for i, id := range ids {
					c.completed(c.any(i), id)
				}
				if _, most := c.source.Active(); most != 6 {
					c.Errorf("%d connections at a time to a host that takes 6", most)
				}
			})
		})
	}
}
