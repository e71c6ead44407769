package systemtest

import (
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
	"godwit/transfer/warm"
)

// setFormats makes n2 a node of the third release, in a cluster whose records have a format. Only n1
// learns that, because such a node knows no formats.
func (c *Cluster) setFormats(cluster uint32) {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	n1 := *c.members["n1"]
	n2 := *c.members["n2"]
	n1.Format = record.NewestFormat
	n1.ClusterFormat = cluster
	n2.Format = record.FormatSyncs
	c.Systems["n1"].SetTopology(placement.MarkOutdated(actors.Topology{Members: []actors.Member{n1, n2}}))
}

func TestOutdatedNode(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 2, func(c *Cluster) {
		n1 := c.Systems["n1"]
		newer := c.Spec("newer", func(s *request.Spec) { s.NoMetadata = true })
		c.setFormats(record.FormatSyncs)
		ids := c.CreateMany(8)
		_, _, err := n1.Create(c.Context(), newer, true)
		c.Code(err, errcode.NodeOutdated)
		if owners := c.Owners(ids); len(owners) != 2 {
			c.Errorf("without newer records, the owners are %v", owners)
		}

		c.setFormats(record.NewestFormat)
		c.Create(n1, newer, true)
		for range 3 {
			Settle(10 * time.Second)
			if nodes, err := n1.Nodes(c.Context()); err != nil || nodes[0].Shards != record.Shards || nodes[1].Shards != 0 {
				c.Fatalf("with newer records: %+v, %v", nodes, err)
			}
		}
		c.Completed(n1, "newer")

		c.setFormats(0)
		Settle(10 * time.Second)
		if nodes, err := n1.Nodes(c.Context()); err != nil || nodes[1].Shards == 0 {
			c.Errorf("after they are gone: %+v, %v", nodes, err)
		}
	})
}

func TestOutdatedNodePreventsNewerTemplates(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 2, func(c *Cluster) {
		n1 := c.Systems["n1"]
		c.setFormats(record.FormatSyncs)
		template := c.Spec("a", func(s *request.Spec) { s.NoMetadata = true })
		group := completion.Spec{ID: "g", Task: &task.Spec{Kind: task.Submit, Template: &template}}
		_, _, err := n1.CreateCompletion(c.Context(), group)
		c.Code(err, errcode.NodeOutdated)

		set := warm.Spec{
			Name:     "w",
			List:     []byte("https://origin.example/a\n"),
			Download: request.Spec{Destination: place.EndAt(Dest("")), Size: content.UnknownSize, NoMetadata: true},
		}
		_, _, err = n1.CreateWarmSet(c.Context(), set, false, "")
		c.Code(err, errcode.NodeOutdated)
		c.createWarmSet(n1, warm.Spec{}, "a")
	})
}
