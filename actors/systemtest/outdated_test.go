package systemtest

import (
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster/placement"
)

// setFormat sets the format that n2 announces, as n1 sees it.
func (c *Cluster) setFormat(format uint32) {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	n1 := *c.members["n1"]
	n2 := *c.members["n2"]
	n1.Format = record.NewestFormat
	n1.ClusterFormat = record.Format
	n2.Format = format
	c.Systems["n1"].SetTopology(placement.MarkOutdated(actors.Topology{Members: []actors.Member{n1, n2}}))
}

func TestOutdatedNode(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 2, func(c *Cluster) {
		n1 := c.Systems["n1"]
		c.setFormat(record.Format)
		ids := c.CreateMany(8)
		if owners := c.Owners(ids); len(owners) != 2 {
			c.Errorf("beside the last release, the owners are %v", owners)
		}

		c.setFormat(record.Format - 1)
		for range 3 {
			Settle(10 * time.Second)
			if nodes, err := n1.Nodes(c.Context()); err != nil || nodes[0].Shards != record.Shards || nodes[1].Shards != 0 {
				c.Fatalf("beside an older release: %+v, %v", nodes, err)
			}
		}
		for _, id := range ids {
			c.Completed(n1, id)
		}

		c.setFormat(record.NewestFormat)
		Settle(10 * time.Second)
		if nodes, err := n1.Nodes(c.Context()); err != nil || nodes[1].Shards == 0 {
			c.Errorf("after the upgrade: %+v, %v", nodes, err)
		}
	})
}
