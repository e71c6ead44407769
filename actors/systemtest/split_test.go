package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors"
	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

// split partitions two nodes from each other.
func (c *Cluster) split(a, b string) {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	c.Cut.Set(func(from, to string) bool { return from != to })
	for _, self := range []string{a, b} {
		c.version++
		t := actors.Topology{Version: c.version}
		for _, name := range []string{a, b} {
			m := *c.members[name]
			if name != self {
				m.State = actors.MemberDead
			}
			t.Members = append(t.Members, m)
		}
		c.Systems[self].SetTopology(t)
	}
}

// accept creates a transfer on whichever of two nodes owns its shard. The other node cannot reach
// the owner and rejects the request.
func (c *Cluster) accept(a, b, id string, start bool) (by string) {
	c.Helper()
	for _, name := range []string{a, b} {
		_, created, err := c.Systems[name].Create(c.Context(), c.Spec(id, OneConnection), start)
		switch {
		case err != nil:
			c.Code(err, errcode.ShuttingDown)
		case !created || by != "":
			c.Errorf("%s is accepted by %s, created %v, and by %q", id, name, created, by)
		default:
			by = name
		}
	}
	if by == "" {
		c.Errorf("nobody accepts %s", id)
	}
	return by
}

// TestClusterSplit cuts a cluster in two. Each half accepts and runs transfers for the shards that
// it owns.
func TestClusterSplit(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	InCluster(t, 2, 2, func(c *Cluster) {
		c.split("n1", "n2")
		Settle(5 * time.Second)
		var ids []string
		by := map[string]int{}
		for i := range 20 {
			id := fmt.Sprintf("t%03d", i)
			by[c.accept("n1", "n2", id, i%4 < 2)]++
			ids = append(ids, id)
		}
		if len(by) != 2 {
			c.Errorf("accepted by %v", by)
		}
		Settle(time.Second)
		for _, name := range []string{"n1", "n2"} {
			c.listed(c.Systems[name], ids, actors.Query{Limit: 7})
		}
		c.Mu.Lock()
		c.Cut.Set(nil)
		c.Mu.Unlock()
		c.announceTopology()
		Settle(20 * time.Second)
		for i, id := range ids {
			if i%4 >= 2 {
				for _, name := range []string{"n1", "n2"} {
					c.Get(c.Systems[name], id)
				}
				continue
			}
			c.Completed(c.Any(i), id)
		}
	})
}
