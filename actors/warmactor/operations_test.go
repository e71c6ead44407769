package warmactor

import (
	"context"
	"testing"
	"testing/synctest"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/children"
	"godwit/actors/record"
)

// startingCluster refuses its first requests, as a node does before it has taken over all shards.
type startingCluster struct {
	refusals, accepted int
}

func (c *startingCluster) Request(_ context.Context, r message.ForTransfer) (*message.Result, error) {
	if c.refusals > 0 {
		c.refusals--
		return nil, record.NotHere(r.TransferID())
	}
	c.accepted++
	return &message.Result{}, nil
}

func TestRecoveredDownloadWaitsForItsGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := &startingCluster{refusals: 3}
		w := work{Config: &Config{Cluster: cluster, Transfers: &children.Transfers{Random: func() float64 { return 0.5 }}}}
		w.join(t.Context(), "run", []string{"run-a"})
		if cluster.accepted != 1 {
			t.Errorf("the download has joined its group %d times", cluster.accepted)
		}
	})
}
