package placement

import "slices"

// State is the state of a member as seen by the local node.
type State string

// Member states. A draining member still serves requests while it hands off its shards. A suspect member is unreachable
// from this node, which does not prove that it is dead.
const (
	Alive    State = "ALIVE"
	Draining State = "DRAINING"
	Suspect  State = "SUSPECT"
	Dead     State = "DEAD"
)

// Member is one node of the cluster. Members can be compared with ==.
type Member struct {
	// Name is unique, and stable across restarts and address changes. Incarnation identifies a single run of the node's
	// process, and Epoch is the sequence number of that run. A change in Incarnation means that the member left and
	// rejoined.
	Name, Incarnation string
	Epoch             uint64
	// The member's advertised addresses, as host:port.
	APIAddr, RemoteAddr, GossipAddr string
	// Version is the program's version.
	Version string
	// Format is the newest record format that the member supports. ClusterFormat is the format that the member
	// writes, and requires all others to support.
	Format, ClusterFormat uint32
	// Weight is the member's relative share of the shards. Values below 1 are treated as 1.
	Weight int
	// These flags restrict shard placement. A draining member hands off its shards, a cordoned member is assigned none,
	// and a held member is assigned none for now because it has only just rejoined.
	Draining, Cordoned, Held bool
	// Impairment is the reason why the member is degraded, if any.
	Impairment Impairment
	// Cause optionally explains to operators why the member is degraded, or why calls to it fail.
	Cause string
	// Warnings is a space-separated list of the member's warning names. Warnings do not affect shard placement.
	Warnings string
	// HostLimits is a hash of the member's per-host limits, or 0 if unknown.
	HostLimits uint32
	Settings   Settings
	// State is the member's state. SUSPECT and DEAD take precedence over DRAINING.
	State State
	// Gone is set if the member's port refuses connections after previously accepting them. This means that its process
	// exited, unless a firewall is rejecting the connections. A dead member without Gone may merely be unreachable.
	Gone bool
}

// Settings holds hashes of additional configuration that should be identical on all members. The hashes are zero if
// unknown.
type Settings [4]uint32

// Serves reports whether requests may be sent to the member.
func (m *Member) Serves() bool { return m.State != Dead && !m.Gone }

// Reachable reports whether the member is serving and is not suspected of having failed.
func (m *Member) Reachable() bool { return m.Serves() && m.State != Suspect }

// IsDraining reports whether the member's role or its state says that it is draining.
func (m *Member) IsDraining() bool { return m.Draining || m.State == Draining }

// Topology is one node's snapshot of the cluster membership. It determines which node should own each shard, not which
// node actually does. A Topology and its members are immutable; copy a member to change it.
type Topology struct {
	// Version increases with every change. It is local to this node.
	Version uint64
	// Members are ordered by name and include the local node. Dead members stay for a while;
	// members that left gracefully are absent.
	Members []Member
}

// Member returns the named member, or nil if there is none.
func (t *Topology) Member(name string) *Member {
	for i := range t.Members {
		if t.Members[i].Name == name {
			return &t.Members[i]
		}
	}
	return nil
}

// Retains reports whether a cordoned member keeps its shards because no other member is eligible to take them.
func (t *Topology) Retains(m *Member) bool {
	return m.Cordoned && slices.Contains(Eligible(t.Members), *m)
}

// Others returns the members that serve requests, except self.
func (t *Topology) Others(self string) []Member {
	var out []Member
	for _, m := range t.Members {
		if m.Name != self && m.Serves() {
			out = append(out, m)
		}
	}
	return out
}
