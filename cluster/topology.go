package cluster

import "godwit/cluster/placement"

type (
	// Topology lists the members of the cluster.
	Topology = placement.Topology
	// Member is one node of a cluster.
	Member = placement.Member
	// State is a member's state as seen by this node.
	State = placement.State
)

// Member states.
const (
	StateAlive    = placement.Alive
	StateDraining = placement.Draining
	StateSuspect  = placement.Suspect
	StateDead     = placement.Dead
)
