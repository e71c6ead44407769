package actors

import (
	"context"
	"time"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/shardactor"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/hostlimit"
)

// SetTopology sets the cluster's members. On a node with peers, it must be called before the first request and after
// each change.
func (s *System) SetTopology(t Topology) {
	uncordoned := s.router.SetTopology(t, false)
	s.announce(&t)
	if uncordoned {
		s.wakePaused()
	}
}

// SetAlone sets a topology that contains only this node.
func (s *System) SetAlone() {
	self := Member{
		Name:        s.cfg.Node,
		Incarnation: s.cfg.Incarnation,
		State:       MemberAlive,
		Version:     s.cfg.Version,
		APIAddr:     s.cfg.APIAddr,
	}
	t := Topology{Version: 1, Members: []Member{self}}
	s.router.SetTopology(t, true)
	s.announce(&t)
}

// SetImpaired marks this node as degraded, or clears the mark if cause is "". The cause is a short sentence for
// operators. SetImpaired does not block.
func (s *System) SetImpaired(i placement.Impairment, cause string) {
	s.actors.Lease.Send(&ownership.SetImpaired{Impairment: i, Impaired: cause != "", Cause: cause})
}

// Stuck describes a job that is waiting for a server that only another node can reach.
type Stuck = admission.Stuck

// Reroute moves the shards of stuck jobs to the given nodes, except for shards whose other jobs would have to start
// over. It must be called repeatedly while the jobs are stuck. It does not block.
func (s *System) Reroute(work []Stuck) { s.actors.Slots.Send(admission.Reroute(work)) }

// announce sends a topology to the components that keep their own copy.
func (s *System) announce(t *Topology) {
	s.actors.Slots.Send(t)
	s.actors.Registry.Send(t)
	s.hub.SetNodes(t.Others(s.cfg.Node))
}

// wakePaused notifies transfers that are waiting for a network link or for this node that they may be able to run.
func (s *System) wakePaused() { s.actors.Registry.Send(&message.LinksChanged{}) }

// Alive returns once this node's actors respond, whether or not the node can reach the state store or other nodes.
func (s *System) Alive(ctx context.Context) error {
	_, err := s.lists.ServeStatus(ctx, &clusterpb.StatusCall{})
	return err
}

// Nodes returns all members with their transfer counts. The counts are missing for a member that
// does not respond.
func (s *System) Nodes(ctx context.Context) ([]NodeStatus, error) { return s.nodes.List(ctx) }

// Cordon moves all jobs off a node and stops assigning new ones to it. If cordoned is false, it undoes a cordon or a
// drain.
func (s *System) Cordon(ctx context.Context, name string, cordoned bool) (NodeStatus, error) {
	return s.nodes.Cordon(ctx, name, cordoned)
}

// Drain moves all jobs off a node and waits until that is done. The drain continues if ctx is canceled.
func (s *System) Drain(ctx context.Context, name string) (NodeStatus, error) {
	return s.nodes.Drain(ctx, name)
}

// RemoveNode marks the lease of a dead or stopped node as removed. It fails for a running node.
func (s *System) RemoveNode(ctx context.Context, name string) error { return s.nodes.Remove(ctx, name) }

// Hosts returns a sorted list of the hosts that the cluster uses. Unresponsive nodes are omitted.
func (s *System) Hosts(ctx context.Context) ([]hostlimit.Status, error) { return s.hosts.List(ctx) }

// HostsHere is like [System.Hosts], but reports only this node's share and usage of each host.
func (s *System) HostsHere(ctx context.Context) ([]hostlimit.Status, error) { return s.hosts.Here(ctx) }

// FitRetention reports whether the number of finished transfers on this node is close to the limit most, and which
// retention period would stay within it. If so, the node also deletes expired transfers without the usual delay after
// startup.
func (s *System) FitRetention(ctx context.Context, most int) (shardactor.Crowding, error) {
	return message.Ask[shardactor.Crowding](ctx, s.actors.Registry, &shardactor.FitRetention{Most: most})
}

// Links returns this node's network links.
func (s *System) Links() []LinkStatus { return s.cfg.Links.List() }

// OpenLink opens a network link on all nodes for the duration d. A duration of 0 closes it.
func (s *System) OpenLink(ctx context.Context, name string, d time.Duration, by string) (LinkStatus, error) {
	return s.links.Open(ctx, name, d, by)
}
