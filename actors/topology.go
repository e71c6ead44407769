package actors

import "godwit/cluster/placement"

type (
	// Topology is who is in the cluster.
	Topology = placement.Topology
	// Member is one node of it.
	Member = placement.Member
	// MemberState is how the node that asks sees another.
	MemberState = placement.State
)

// The states of members.
const (
	MemberAlive    = placement.Alive
	MemberDraining = placement.Draining
	MemberSuspect  = placement.Suspect
	MemberDead     = placement.Dead
)

// NodeStatus is a member with what it runs.
type NodeStatus struct {
	Member
	// Shards is how many it owns; Running and Queued count its transfers.
	Shards, Running, Queued int
	// Load is what it has last reported, nil for nothing.
	Load *placement.Load
}

// alone is the topology of a node that has no others.
func alone(cfg *Config) Topology {
	return Topology{Version: 1, Members: []Member{{
		Name: cfg.Node, Incarnation: cfg.Incarnation, State: MemberAlive, Version: cfg.Version, APIAddr: cfg.APIAddr,
	}}}
}
