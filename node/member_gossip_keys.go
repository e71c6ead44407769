package node

import (
	"context"

	"godwit/cluster"
	"godwit/node/config"
)

// gossipKeys returns the keys for gossip, starting with the one that encrypts. Without a gossip key file, there is one
// for each secrets key, so the steps that rotate the secrets key also rotate the gossip key.
func (n *Node) gossipKeys() [][]byte {
	switch {
	case n.gossipKey != nil:
		return [][]byte{n.gossipKey}
	case n.cfg.Insecure:
		return nil
	}
	return n.sealer.GossipKeys()
}

// updateGossipKeys makes gossip follow a change of the secrets keys.
func (m *member) updateGossipKeys() error {
	if m == nil || m.gossip == nil {
		return nil
	}
	return m.gossip.SetKeys(m.node.gossipKeys())
}

// explainKeyMismatch returns the error for a node without a gossip key file that cannot decrypt the cluster's gossip.
// It asks the running nodes for their secrets keys, which are the most likely cause.
func (m *member) explainKeyMismatch(ctx context.Context, mismatch *cluster.KeyMismatchError) error {
	hello, err := keyHello(m.node.sealer)
	if err != nil {
		return err
	}
	leases, _ := m.unjoinedNodes(ctx) // without leases, the general advice applies
	for _, lease := range leases {
		if res, err := m.node.askHolder(ctx, lease); err == nil && !res.GetSameKey() {
			return compareKeys(lease.GetNode(), hello, res)
		}
	}
	return config.Errorf("gossip-key-file", "%s. Without this file, all nodes need the same --secrets-key-file and --insecure settings. "+
		"To join nodes of version 0.10.0, pass --insecure, or else stop all nodes and upgrade them together", mismatch)
}
