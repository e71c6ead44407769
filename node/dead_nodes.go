package node

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/internal/panics"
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
	// versions holds the record versions of leases. Only the running listing uses it.
	versions []storage.Listed

	mu sync.Mutex // guards the fields below
	// leases holds the leases of the nodes that were not serving at the last listing.
	leases   []*recordpb.Lease
	listedAt time.Time
	// listing is closed when the running listing ends. It is nil if there is none.
	listing chan struct{}
	// firstSeen records when this node first saw each dead incarnation.
	firstSeen map[string]time.Time
}

// Nodes returns the members that were not removed, followed by the former members.
func (d *deadNodes) Nodes(ctx context.Context) ([]actors.NodeStatus, error) {
	members, err := d.storeCheck.Nodes(ctx)
	if err == nil {
		d.refresh(members, wantsStoreCheck(ctx))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, lease := range d.leases {
		since := d.timeOfDeath(lease)
		isHolder := func(m actors.NodeStatus) bool { return m.Name == lease.GetNode() }
		switch {
		case lease.GetRemoved():
			members = slices.DeleteFunc(members, func(m actors.NodeStatus) bool { return isHolder(m) && !m.Serves() })
		case lease.GetReleased() && lease.GetRevokedBy() == "": // stopped gracefully
		case !slices.ContainsFunc(members, isHolder) && time.Since(since) < d.node.cfg.Retention:
			m := actors.Member{Name: lease.GetNode(), State: placement.Dead, Epoch: lease.GetEpoch(), APIAddr: lease.GetApiAddr(), Version: lease.GetVersion()}
			members = append(members, actors.NodeStatus{Member: m, Since: since, Former: true})
		}
	}
	return members, err
}

// timeOfDeath returns when a lease was revoked. The lease of a node that died without shards is never revoked, so the
// time when this node first saw it stands in. d.mu must be held.
func (d *deadNodes) timeOfDeath(lease *recordpb.Lease) time.Time {
	if revoked := lease.GetRevokeTime(); revoked != nil {
		return revoked.AsTime()
	}
	if _, seen := d.firstSeen[lease.GetIncarnation()]; !seen {
		d.firstSeen[lease.GetIncarnation()] = time.Now().UTC()
	}
	return d.firstSeen[lease.GetIncarnation()]
}

// refresh lists the leases if the last listing is old or force is set, and waits briefly for the result. During a store
// outage it keeps the previous list and returns immediately.
func (d *deadNodes) refresh(members []actors.NodeStatus, force bool) {
	serving := map[string]bool{}
	for _, m := range members {
		if m.Name == d.node.cfg.Name && m.Impairment == placement.NoStore {
			return
		}
		if m.Serves() {
			serving[m.Name] = true
		}
	}
	d.mu.Lock()
	if !force && time.Since(d.listedAt) < leaseListAge {
		d.mu.Unlock()
		return
	}
	d.listedAt = time.Now()
	if d.listing == nil {
		d.listing = make(chan struct{})
		panics.Go(d.node.killed, func() { d.list(serving) })
	}
	listing := d.listing
	d.mu.Unlock()
	select {
	case <-listing:
	case <-time.After(storeCheckTimeout):
	}
}

// list updates d.leases and ends the listing. It omits serving members: if one stopped gracefully before the next
// listing, its cached lease would make it look dead.
func (d *deadNodes) list(serving map[string]bool) {
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		close(d.listing)
		d.listing = nil
	}()
	ctx, cancel := context.WithTimeout(d.node.killed, leaseListAge)
	defer cancel()
	// There may be many leases, because every node name ever used keeps one. List only their versions first, and read
	// the leases only if those have changed.
	current, err := d.node.records.ListVersions(ctx, actors.LeasePrefix, "", maxLeases)
	current = slices.DeleteFunc(current, func(l storage.Listed) bool { return serving[strings.TrimPrefix(l.Key, actors.LeasePrefix)] })
	if err != nil || slices.EqualFunc(current, d.versions, func(a, b storage.Listed) bool { return a == b && a.Version != "" }) {
		return
	}
	leases, err := statestore.AllMemberLeases(ctx, d.node.records)
	if err != nil {
		return
	}
	d.versions = current
	d.mu.Lock()
	defer d.mu.Unlock()
	d.leases = slices.DeleteFunc(leases, func(lease *recordpb.Lease) bool { return serving[lease.GetNode()] })
}
