//go:build integration || race

package systemtest

import (
	"context"
	"testing"

	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
)

func TestMain(m *testing.M) {
	nodetest.Main(m, func(dir string) (nodetest.Attachment, error) {
		return node.Attach(context.Background(), node.EmbedConfig{DataDir: dir})
	})
}

func startNode(t *testing.T, cfg config.Config) *node.Node {
	t.Helper()
	return nodetest.Start(t, node.New, cfg)
}

func mustAttach(t *testing.T, dir string) *node.Attachment {
	t.Helper()
	return nodetest.Attach(t, node.Attach, node.EmbedConfig{DataDir: dir, Logger: nodetest.Logger(t)})
}

// simulation is a type of this package, so that its tests can add methods.
type simulation struct {
	*nodetest.Simulation[*node.Node]
}

func simulate(t *testing.T, test func(*simulation)) {
	nodetest.Simulate(t, node.New, func(s *nodetest.Simulation[*node.Node]) { test(&simulation{s}) })
}
