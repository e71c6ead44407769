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

// SetTopology sets the members of the cluster. On a node with peers, it must be called before the
// first request and after each change.
func (s *System) SetTopology(t Topology) {
	uncordoned := s.router.SetTopology(t, false)
	s.announce(&t)
	if uncordoned {
		s.wakePaused()
	}
}

// SetAlone sets a topology of only this node.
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

// SetImpaired reports that this node has an impairment, or that the impairment has ended if cause is "".
// The cause is a short sentence for operators. SetImpaired does not block.
func (s *System) SetImpaired(i placement.Impairment, cause string) {
	s.actors.Lease.Send(&ownership.SetImpaired{Impairment: i, Impaired: cause != "", Cause: cause})
}

// Stuck is work that waits for a server which only another node reaches.
type Stuck = admission.Stuck

// Reroute moves the shards of stuck work to the nodes that it names, except for shards whose other work would have
// to start over. It must be called again while the work is stuck, and does not block.
func (s *System) Reroute(work []Stuck) { s.actors.Slots.Send(admission.Reroute(work)) }

// announce passes a topology to the parts that keep their own copy.
func (s *System) announce(t *Topology) {
	s.actors.Slots.Send(t)
	s.actors.Registry.Send(t)
	s.hub.SetNodes(t.Others(s.cfg.Node))
}

// wakePaused tells the transfers that wait for a link, or for the node, that they may be able to run.
func (s *System) wakePaused() { s.actors.Registry.Send(&message.LinksChanged{}) }

// Alive returns once the actors of this node respond, whether or not the node can reach the state
// store and other nodes.
func (s *System) Alive(ctx context.Context) error {
	_, err := s.lists.ServeStatus(ctx, &clusterpb.StatusCall{})
	return err
}

// Nodes returns all members with their transfer counts. The counts are missing for a member that
// does not respond.
func (s *System) Nodes(ctx context.Context) ([]NodeStatus, error) { return s.nodes.List(ctx) }

// Cordon moves all work from a node to other nodes and assigns it no new work. If cordoned is
// false, Cordon ends a cordon or a drain.
func (s *System) Cordon(ctx context.Context, name string, cordoned bool) (NodeStatus, error) {
	return s.nodes.Cordon(ctx, name, cordoned)
}

// Drain moves everything from a node to others, and returns when that is done. If ctx ends before,
// the drain continues.
func (s *System) Drain(ctx context.Context, name string) (NodeStatus, error) {
	return s.nodes.Drain(ctx, name)
}

// RemoveNode marks the lease of a dead or stopped node as removed. It fails for a running node.
func (s *System) RemoveNode(ctx context.Context, name string) error { return s.nodes.Remove(ctx, name) }

// Hosts returns the hosts that the cluster uses, in order. It leaves out the nodes that do not respond.
func (s *System) Hosts(ctx context.Context) ([]hostlimit.Status, error) { return s.hosts.List(ctx) }

// HostsHere is like [System.Hosts], with only this node's share and use of each host.
func (s *System) HostsHere(ctx context.Context) ([]hostlimit.Status, error) { return s.hosts.Here(ctx) }

// FitRetention tells whether this node has nearly most ended transfers, and which retention would then fit.
// Such a node also deletes expired transfers without the usual delay after a start.
func (s *System) FitRetention(ctx context.Context, most int) (shardactor.Crowding, error) {
	return message.Ask[shardactor.Crowding](ctx, s.actors.Registry, &shardactor.FitRetention{Most: most})
}

// Links returns the network links of this node.
func (s *System) Links() []LinkStatus { return s.cfg.Links.List() }

// OpenLink opens a link on all nodes; a duration of 0 closes it.
func (s *System) OpenLink(ctx context.Context, name string, d time.Duration, by string) (LinkStatus, error) {
	return s.links.Open(ctx, name, d, by)
}
