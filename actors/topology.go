package actors

import "godwit/cluster/placement"

type (
	// Topology lists the members of the cluster.
	Topology = placement.Topology
	// Member is one node of a cluster.
	Member = placement.Member
	// MemberState is the state of a member as seen by the local node.
	MemberState = placement.State
)

// The states of members.
const (
	MemberAlive    = placement.Alive
	MemberDraining = placement.Draining
	MemberSuspect  = placement.Suspect
	MemberDead     = placement.Dead
)

// NodeStatus describes a member and its work.
type NodeStatus struct {
	Member
	// Shards is the number of shards that the node owns; Running and Queued count its transfers.
	Shards, Running, Queued int
	// Load is the node's last reported load, or nil.
	Load *placement.Load
}

// alone returns the topology of a node without a cluster.
func alone(cfg *Config) Topology {
	return Topology{Version: 1, Members: []Member{{
		Name: cfg.Node, Incarnation: cfg.Incarnation, State: MemberAlive, Version: cfg.Version, APIAddr: cfg.APIAddr,
	}}}
}
