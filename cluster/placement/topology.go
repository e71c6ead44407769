package placement

import "slices"

// State is the state of a member as seen by the local node.
type State string

// The states of members. A draining member still serves requests while it gives away its shards. A
// suspect member is unreachable from this node, which does not prove that it is dead.
const (
	Alive    State = "ALIVE"
	Draining State = "DRAINING"
	Suspect  State = "SUSPECT"
	Dead     State = "DEAD"
)

// Member is one node of the cluster. Members can be compared with ==.
type Member struct {
	// Name is unique, and stable across restarts and address changes. Incarnation identifies one
	// process of the node, and Epoch counts these processes. A changed incarnation means that the
	// member left and rejoined.
	Name, Incarnation string
	Epoch             uint64
	// Addresses are host:port, as others reach them.
	APIAddr, RemoteAddr, GossipAddr string
	// Version is the program's version.
	Version string
	// Format is the newest record format that the member can run. ClusterFormat is the newest one in
	// the state store, as far as the member knows.
	Format, ClusterFormat uint32
	// Weight is the member's relative share of the shards. Values below 1 are treated as 1.
	Weight int
	// A Draining member gives away its shards, and a Cordoned member receives none. A Held member
	// receives none yet, because it has just come back.
	Draining, Cordoned, Held bool
	// Impairment is why the member cannot work.
	Impairment Impairment
	// Cause, if not "", tells operators what has impaired the member, or why calls to it fail.
	Cause string
	// Warnings has the names of the member's warnings, separated by spaces. They move no shards.
	Warnings string
	// HostLimits is a hash of the member's limits of hosts, or 0 if it is unknown.
	HostLimits uint32
	Settings   Settings
	// State is the member's state. SUSPECT and DEAD take precedence over DRAINING.
	State State
	// Gone is set if the member's port once accepted connections and now refuses them. Its process
	// has then ended, unless a firewall causes the refusals. A dead member without Gone may merely
	// be unreachable.
	Gone bool
}

// Settings has hashes of the other settings that members should have in common, or zeros if they are unknown.
type Settings [4]uint32

// Serves reports whether requests may be sent to the member.
func (m *Member) Serves() bool { return m.State != Dead && !m.Gone }

// Reachable reports whether this node has a connection to the member, and gossip has no doubt about
// it.
func (m *Member) Reachable() bool { return m.Serves() && m.State != Suspect }

// Topology lists the members of the cluster, as seen by one node at one moment. It determines
// proposed owners, never actual owners. A Topology and its members are immutable; copy a member to
// change it.
type Topology struct {
	// Version grows with every change, on this node only.
	Version uint64
	// Members are ordered by name and include the local node. Dead members stay for a while;
	// members that left gracefully are absent.
	Members []Member
}

// Member returns the member of that name, nil if there is none.
func (t *Topology) Member(name string) *Member {
	for i := range t.Members {
		if t.Members[i].Name == name {
			return &t.Members[i]
		}
	}
	return nil
}

// Retains reports whether a cordoned member keeps its shards because no other member may take them.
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
