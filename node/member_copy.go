package node

import (
	"context"
	"sync/atomic"
	"time"

	"godwit/actors"
	"godwit/internal/panics"
	"godwit/node/config"
	"godwit/node/statestore"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
)

// A copy of a state store has the same cluster ID and jobs as the original. A node on the copy would repeat those jobs,
// or join the original cluster and stall it. A starting node therefore writes a probe record, and asks its cluster's
// running nodes to read it. If a node can read its store but finds no probe, it uses a different store.
//
// A node that does not respond, or cannot read its store, is inconclusive. This allows startup after a real restore or
// a database failover.

// reachTimeout limits how long an unreachable former node can delay startup.
const reachTimeout = 2 * time.Second

// checkLeaseHolders returns an error if the nodes listed in the leases run on a different state store.
func (n *Node) checkLeaseHolders(ctx context.Context, clusterID string) error {
	return n.awaitStore(ctx, func() error {
		leases, err := statestore.AllMemberLeases(ctx, n.records)
		if err != nil {
			return backend.StoreError(err)
		}
		var holders []actors.Member
		for _, lease := range leases {
			// This store may be a copy of one that the node is still using. If the node has restarted since the copy
			// was made, the incarnation in its lease is stale, so address it by cluster ID instead.
			holders = append(holders, actors.Member{Name: lease.GetNode(), Incarnation: clusterID, RemoteAddr: lease.GetRemoteAddr()})
		}
		return n.checkSameStore(ctx, holders)
	})
}

// checkSameStore returns an error if any of the nodes uses a different state store and none uses this node's.
func (n *Node) checkSameStore(ctx context.Context, nodes []actors.Member) error {
	if n.sharesStore.Load() || len(nodes) == 0 {
		return nil
	}
	probe := statestore.NewProbeLease(n.records)
	defer probe.Remove(ctx)
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	var failure atomic.Pointer[error]
	panics.ForEach(asking, len(nodes), nodes, func(_ int, other actors.Member) {
		if !n.responds(asking, other) {
			return
		}
		if err := probe.Write(ctx); err != nil {
			failure.Store(new(error(backend.StoreError(err))))
			return
		}
		var res clusterpb.RevokedResult
		switch err := n.call(asking, other, actors.KindRevoked, probe.Request(), &res); {
		case err != nil:
		case res.GetRevoked():
			n.sharesStore.Store(true)
			cancel()
		case probe.Exists(asking): // rules out a probe lost in a failover
			failure.Store(new(copyError(other)))
		}
	})
	if err := failure.Load(); err != nil && !n.sharesStore.Load() {
		return *err
	}
	return ctx.Err()
}

// responds reports whether a node is running and reachable.
func (n *Node) responds(ctx context.Context, other actors.Member) bool {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	_, err := n.sayHello(ctx, other)
	return err == nil
}

func copyError(other actors.Member) error {
	return config.Errorf("state-store", "store is a copy: node %s of the same cluster is running at %s on another state store, so jobs would run "+
		"twice. To join that node, use its --state-store. To restore this copy, first stop all nodes on the other store. To "+
		"verify a backup without starting a node, pass this --state-store to state fsck", other.Name, other.RemoteAddr)
}
