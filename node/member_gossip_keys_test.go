package node

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/actors"
	"godwit/node/config"
	"godwit/node/nodetest"
	"godwit/node/secret"
)

// keyedCluster starts nodes without a gossip key file. Each letter of a string of keys stands for one secrets key.
type keyedCluster struct {
	*testing.T
	pair nodetest.Pair
}

func (c keyedCluster) write(path, keys string) {
	var text string
	for _, key := range []byte(keys) {
		text += hex.EncodeToString(bytes.Repeat([]byte{key}, secret.KeySize)) + "\n"
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		c.Fatal(err)
	}
}

func (c keyedCluster) config(name, keys string) config.Config {
	cfg := c.pair.Config(name)
	cfg.Host = nodetest.HostOf(c.T)
	cfg.DataDir = c.TempDir()
	cfg.APIAddr = "127.0.0.1:0"
	cfg.RemoteAddr = "127.0.0.1:0"
	cfg.GossipAddr = "127.0.0.1:0"
	cfg.SecretsKeyFile = filepath.Join(c.TempDir(), "keys")
	c.write(cfg.SecretsKeyFile, keys)
	return cfg
}

func (c keyedCluster) wantRefused(cfg config.Config, advice string) *Node {
	c.Helper()
	n := nodetest.Must(New(cfg))(c)
	go func() {
		select {
		case <-n.Ready():
			n.Kill()
		case <-c.Context().Done():
		}
	}()
	if err := n.Run(c.Context()); err == nil || !strings.Contains(err.Error(), advice) {
		c.Errorf("node %s ended with %v, want an error with %q", cfg.Name, err, advice)
	}
	return n
}

func TestGossipIsEncryptedByDefault(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		c := keyedCluster{t, nodetest.NewPair(t)}
		startNode(t, c.config("n1", "a"))
		unencrypted := c.config("n2", "a")
		unencrypted.Insecure = true
		c.wantRefused(unencrypted, "--insecure")
		c.wantRefused(c.config("n3", "ba"), "is missing this file's first key")
	})
}

func TestGossipKeyFollowsSecretsKey(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		c := keyedCluster{t, nodetest.NewPair(t)}
		nodes := []*Node{startNode(t, c.config("n1", "a")), startNode(t, c.config("n2", "a"))}
		for _, keys := range []string{"ab", "ba", "b"} {
			for _, n := range nodes {
				c.write(n.cfg.SecretsKeyFile, keys)
				if err := n.Reload(); err != nil {
					t.Fatal(err)
				}
				if err := nodes[0].member.gossip.Join(gossipAddr(t, nodes[1])); err != nil {
					t.Fatalf("gossip after node %s got the keys %q: %v", n.cfg.Name, keys, err)
				}
			}
		}
		last := startNode(t, c.config("n3", "b"))
		untilNodes(t, last, func(all []actors.NodeStatus) bool { return len(all) == 3 })

		// This node can decrypt the cluster's gossip, but encrypts with the removed key.
		refused := c.wantRefused(c.config("n4", "ab"), "is missing this file's first key")
		if refused.member.gossip != nil {
			t.Errorf("gossip with the removed key was accepted")
		}
	})
}
