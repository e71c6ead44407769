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
	InCluster(t, 1, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) { cfg.Slots = 2 }
		c.Start("n1")
		c.Start("n2")
		Settle(time.Second)
		c.Mu.Lock()
		c.Cut.Set(func(from, to string) bool { return from != to })
		c.Mu.Unlock()
		var ids []string
		for i := range 16 {
			id := fmt.Sprintf("t%03d", i)
			spec := c.Spec(id, func(s *request.Spec) { s.Source.Place = place.Of(fmt.Sprintf("https://h%d.example/x", i)) })
			if _, _, err := c.Systems["n1"].Create(c.Context(), spec, true); err == nil {
				ids = append(ids, id)
			}
		}
		Settle(15 * time.Second)
		if len(ids) == 0 {
			t.Error("n1 has no shard")
		}
		for _, id := range ids {
			c.Want(c.Systems["n1"], id, transfer.PhaseCompleted)
		}
	})
}

// TestDelayedHoldNoConnections checks that while a transfer waits for a retry, other nodes can use
// the only connection to its host.
func TestDelayedHoldNoConnections(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) { cfg.HostRules = actorstest.HostConnections(1) }
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		Settle(5 * time.Second)
		c.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if req.URL == "https://origin.example/t000" {
				return actorstest.Answer{Err: errcode.Errorf(errcode.Reset, "as ever")}
			}
			return actorstest.Answer{}
		}
		c.Create(c.Any(0), c.Spec("t000", OneConnection, func(s *request.Spec) { s.Retries = 30 }), true)
		for wait := time.Duration(0); wait < 30*time.Second; wait = time.Until(c.Get(c.Any(0), "t000").State.NotBefore) {
			Settle(time.Second)
		}
		// The transfer's node holds the connection again, for another transfer.
		at := c.Get(c.Any(0), "t000").Node
		other := ""
		for i := 1; other != at; i++ {
			id := fmt.Sprintf("t%03d", i)
			c.Create(c.Any(i), c.Spec(id, OneConnection), true)
			other = c.Completed(c.Any(i), id).Node
		}
		Settle(3 * time.Second)
		for i := range 12 {
			c.Create(c.Any(i), c.Spec(fmt.Sprintf("u%03d", i), OneConnection), true)
		}
		Settle(3 * time.Second)
		for i := range 12 {
			id := fmt.Sprintf("u%03d", i)
			if got := c.Get(c.Any(i), id); got.State.Phase != transfer.PhaseCompleted {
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
			InCluster(t, 8, 0, func(c *Cluster) {
				c.Config = func(cfg *actors.Config) { cfg.HostRules = actorstest.HostConnections(6) }
				for i := range nodes {
					c.Start(fmt.Sprintf("n%d", i+1))
				}
				Settle(5 * time.Second)
				c.Slow()
				var ids []string
				for i := range 30 {
					ids = append(ids, fmt.Sprintf("t%03d", i))
					c.Create(c.Any(i), c.Spec(ids[i]), true)
					Settle(25 * time.Millisecond)
				}
				for i, id := range ids {
					c.Completed(c.Any(i), id)
				}
				if _, most := c.Source.Active(); most != 6 {
					c.Errorf("%d connections at a time to a host that takes 6", most)
				}
			})
		})
	}
}
