package node

import (
	"context"
	"testing"

	"godwit/node/config"
	"godwit/node/nodetest"
)

func TestMain(m *testing.M) {
	nodetest.Main(m, func(dir string) (nodetest.Attachment, error) {
		return Attach(context.Background(), EmbedConfig{DataDir: dir})
	})
}

func startNode(t *testing.T, cfg config.Config) *Node {
	t.Helper()
	return nodetest.Start(t, New, cfg)
}

func mustAttach(t *testing.T, dir string) *Attachment {
	t.Helper()
	return nodetest.Attach(t, Attach, EmbedConfig{DataDir: dir, Logger: nodetest.Logger(t)})
}

// simulation is a type of this package, so that its tests can add methods.
type simulation struct{ *nodetest.Simulation[*Node] }

func simulate(t *testing.T, test func(*simulation)) {
	nodetest.Simulate(t, New, func(s *nodetest.Simulation[*Node]) { test(&simulation{s}) })
}
