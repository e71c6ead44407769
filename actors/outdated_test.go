package actors_test

import (
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// setFormats makes n2 a node of the third release, in a cluster whose records have a format. Only n1
// learns that, because such a node knows no formats.
func (c *testCluster) setFormats(cluster uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n1 := *c.members["n1"]
	n2 := *c.members["n2"]
	n1.Format = record.NewestFormat
	n1.ClusterFormat = cluster
	n2.Format = record.FormatSyncs
	c.systems["n1"].SetTopology(placement.MarkOutdated(actors.Topology{Members: []actors.Member{n1, n2}}))
}

func TestOutdatedNode(t *testing.T) {
	t.Parallel()
	inCluster(t, 1, 2, func(c *testCluster) {
		n1 := c.systems["n1"]
		newer := c.spec("newer", func(s *request.Spec) { s.NoMetadata = true })
		c.setFormats(record.FormatSyncs)
		ids := c.createMany(8)
		_, _, err := n1.Create(c.Context(), newer, true)
		c.code(err, errcode.NodeOutdated)
		if owners := c.owners(ids); len(owners) != 2 {
			c.Errorf("without newer records, the owners are %v", owners)
		}

		c.setFormats(record.NewestFormat)
		c.create(n1, newer, true)
		for range 3 {
			settle(10 * time.Second)
			if nodes, err := n1.Nodes(c.Context()); err != nil || nodes[0].Shards != record.Shards || nodes[1].Shards != 0 {
				c.Fatalf("with newer records: %+v, %v", nodes, err)
			}
		}
		c.completed(n1, "newer")

		c.setFormats(0)
		settle(10 * time.Second)
		if nodes, err := n1.Nodes(c.Context()); err != nil || nodes[1].Shards == 0 {
			c.Errorf("after they are gone: %+v, %v", nodes, err)
		}
	})
}
