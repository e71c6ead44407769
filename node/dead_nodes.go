package node

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/node/statestore"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// leaseListAge is how long the lease list is cached for callers that poll, such as the web UI.
const leaseListAge = time.Minute

// maxLeases is far more than the number of node names that a cluster uses in its lifetime.
const maxLeases = 1_000_000

// deadNodes adds dead nodes to the list of members. Gossip drops them after ten minutes, or when all other nodes
// restart, but their leases stay in the state store. A node that stopped gracefully released its lease.
type deadNodes struct {
	*storeCheck
	// leases caches the leases of nodes that were not serving when the leases were last listed. listedAt is the time of
	// that listing, in Unix seconds.
	leases   atomic.Pointer[[]*recordpb.Lease]
	listedAt atomic.Int64
	// versions holds the record versions of the cached leases. It is accessed only by the function that refreshes the
	// cache.
	versions []storage.Listed
	// firstSeen records when this node first saw each dead incarnation. It stands in for the time of death if the lease
	// does not record one, which happens if the node died without shards.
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

// listLeases updates d.leases. During a store outage it keeps the previous list and returns immediately.
func (d *deadNodes) listLeases(members []actors.NodeStatus) {
	if slices.ContainsFunc(members, func(m actors.NodeStatus) bool { return m.Name == d.node.cfg.Name && m.Impairment == placement.NoStore }) {
		return
	}
	d.listedAt.Store(time.Now().Unix())
	// Do not cache the leases of serving members. If one stopped gracefully before the next listing, its cached lease
	// would make it look dead.
	members = slices.Clone(members) // the caller may modify members while the listing still runs
	serves := func(name string) bool {
		return slices.ContainsFunc(members, func(m actors.NodeStatus) bool { return m.Name == name && m.Serves() })
	}
	listed := d.reads.DoChan(actors.LeasePrefix, func() (any, error) {
		ctx, cancel := context.WithTimeout(d.node.killed, leaseListAge)
		defer cancel()
		// There may be many leases, because every node name ever used keeps one. List only their versions first, and
		// read the leases only if those have changed.
		versions, err := d.node.records.ListVersions(ctx, actors.LeasePrefix, "", maxLeases)
		versions = slices.DeleteFunc(versions, func(l storage.Listed) bool { return serves(strings.TrimPrefix(l.Key, actors.LeasePrefix)) })
		if err != nil || slices.EqualFunc(versions, d.versions, func(a, b storage.Listed) bool { return a == b && a.Version != "" }) {
			return nil, nil
		}
		if leases, err := statestore.AllMemberLeases(ctx, d.node.records); err == nil {
			d.leases.Store(new(slices.DeleteFunc(leases, func(lease *recordpb.Lease) bool { return serves(lease.GetNode()) })))
			d.versions = versions
		}
		return nil, nil
	})
	select {
	case <-listed:
	case <-time.After(storeCheckTimeout):
	}
}
