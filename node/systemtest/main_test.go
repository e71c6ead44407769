//go:build integration || race

package systemtest

import (
	"context"
	"os"
	"testing"

	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
)

// hubAddress is where nodes look for the Hugging Face Hub. Only simulated hosts listen there.
const hubAddress = "127.0.0.1:1"

func TestMain(m *testing.M) {
	_ = os.Setenv("HF_ENDPOINT", "http://"+hubAddress) // parallel tests cannot set variables
	_ = os.Unsetenv("HF_TOKEN")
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
