package cluster

import "godwit/cluster/placement"

type (
	// Topology lists the members of the cluster.
	Topology = placement.Topology
	// Member is one node of a cluster.
	Member = placement.Member
	// State is how this node sees a member.
	State = placement.State
)

// The states of members.
const (
	StateAlive    = placement.Alive
	StateDraining = placement.Draining
	StateSuspect  = placement.Suspect
	StateDead     = placement.Dead
)
