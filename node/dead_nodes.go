package node

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/node/statestore"
	recordpb "godwit/protos/godwit/record/v1"
)

// leaseListAge is how long a list of leases is reused for callers that poll, such as the web page.
const leaseListAge = time.Minute

// deadNodes adds dead nodes to the list of members. Gossip drops them after ten minutes, or when all other nodes
// restart, but their leases stay in the state store. A node that stopped gracefully released its lease.
type deadNodes struct {
	*storeCheck
	// leases has the last list of the leases of nodes that did not serve. listedAt is in Unix seconds.
	leases   atomic.Pointer[[]*recordpb.Lease]
	listedAt atomic.Int64
	// firstSeen has a timestamp for each listed incarnation. It is the time of death if the lease has none,
	// because version 0.9.0 revoked it or the node died without shards.
	firstSeen sync.Map
}

// Nodes returns the members that were not removed, followed by the former members.
func (d *deadNodes) Nodes(ctx context.Context) ([]actors.NodeStatus, error) {
	members, err := d.storeCheck.Nodes(ctx)
	if err == nil && (wantsStoreCheck(ctx) || time.Since(time.Unix(d.listedAt.Load(), 0)) > leaseListAge) {
		d.listLeases(members)
	}
	for _, lease := range *cmp.Or(d.leases.Load(), new([]*recordpb.Lease)) {
		seen, _ := d.firstSeen.LoadOrStore(lease.GetIncarnation(), timestamppb.Now())
		since := cmp.Or(lease.GetRevokeTime(), seen.(*timestamppb.Timestamp)).AsTime()
		stopped := lease.GetReleased() && lease.GetRevokedBy() == ""
		isHolder := func(m actors.NodeStatus) bool { return m.Name == lease.GetNode() }
		if lease.GetRemoved() {
			members = slices.DeleteFunc(members, func(m actors.NodeStatus) bool { return isHolder(m) && !m.Serves() })
		} else if !stopped && !slices.ContainsFunc(members, isHolder) && time.Since(since) < d.node.cfg.Retention {
			m := actors.Member{Name: lease.GetNode(), State: placement.Dead, Epoch: lease.GetEpoch(), APIAddr: lease.GetApiAddr(), Version: lease.GetVersion()}
			members = append(members, actors.NodeStatus{Member: m, Since: since, Former: true})
		}
	}
	return members, err
}

// listLeases updates d.leases. During an outage of the store it keeps the last list, and does not wait.
func (d *deadNodes) listLeases(members []actors.NodeStatus) {
	if slices.ContainsFunc(members, func(m actors.NodeStatus) bool { return m.Name == d.node.cfg.Name && m.Impairment == placement.NoStore }) {
		return
	}
	d.listedAt.Store(time.Now().Unix())
	// The leases of serving members are dropped, because such a node may stop gracefully before the next list.
	serving := func(lease *recordpb.Lease) bool {
		return slices.ContainsFunc(members, func(m actors.NodeStatus) bool { return m.Name == lease.GetNode() && m.Serves() })
	}
	listed := d.reads.DoChan(actors.LeasePrefix, func() (any, error) {
		ctx, cancel := context.WithTimeout(d.node.killed, leaseListAge)
		defer cancel()
		if leases, err := statestore.AllMemberLeases(ctx, d.node.records); err == nil {
			d.leases.Store(new(slices.DeleteFunc(leases, serving)))
		}
		return nil, nil
	})
	select {
	case <-listed:
	case <-time.After(storeCheckTimeout):
	}
}
