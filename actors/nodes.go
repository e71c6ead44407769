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
	"godwit/transfer/clock"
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

// Reroute moves the shards of stuck jobs to the given nodes, unless that would force other jobs in a shard to start
// over. It must be called repeatedly for as long as the jobs are stuck. It does not block.
func (s *System) Reroute(work []Stuck) { s.actors.Slots.Send(admission.Reroute(work)) }

// announce sends a topology to the components that keep their own copy.
func (s *System) announce(t *Topology) {
	s.actors.Slots.Send(t)
	s.actors.Registry.Send(t)
	s.hub.SetNodes(t.Others(s.cfg.Node))
}

// wakePaused tells the transfers that are waiting for a network link or a node resource that they may now be able to
// run.
func (s *System) wakePaused() { s.actors.Registry.Send(&message.LinksChanged{}) }

// clockJumped makes all jobs check their dates again. The circuit breakers come first, or they would delay the jobs anew.
func (s *System) clockJumped(msg clock.Jumped) {
	s.actors.Slots.Send(msg)
	s.actors.Registry.Send(msg)
}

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

// HostsHere is like [System.Hosts], but reports only this node's connection allowance and usage for each host.
func (s *System) HostsHere(ctx context.Context) ([]hostlimit.Status, error) { return s.hosts.Here(ctx) }

// FitRetention checks whether this node is retaining close to most finished transfers and, if so, suggests a shorter
// retention period. In that case the node also deletes expired transfers right away, skipping the usual grace period
// after startup.
func (s *System) FitRetention(ctx context.Context, most int) (shardactor.Crowding, error) {
	return message.Ask[shardactor.Crowding](ctx, s.actors.Registry, &shardactor.FitRetention{Most: most})
}

// Links returns this node's network links.
func (s *System) Links() []LinkStatus { return s.cfg.Links.List() }

// OpenLink manually allows transfers over a network link on all nodes for the duration d. A duration of 0 cancels the
// override.
func (s *System) OpenLink(ctx context.Context, name string, d time.Duration, by string) (LinkStatus, error) {
	return s.links.Open(ctx, name, d, by)
}
