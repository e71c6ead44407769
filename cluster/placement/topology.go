package placement

import "slices"

// State is how the node that asks sees a member.
type State string

// The states of members. A draining member serves, and gives away what it has;
// a suspect one cannot be reached from here, which proves nothing.
const (
	Alive    State = "ALIVE"
	Draining State = "DRAINING"
	Suspect  State = "SUSPECT"
	Dead     State = "DEAD"
)

// Member is one node of the cluster. Members can be compared with ==.
type Member struct {
	// Name is stable over restarts and addresses, and unlike those of others;
	// Incarnation identifies one process of the node, and Epoch counts these processes. A member
	// whose incarnation has changed left and joined.
	Name, Incarnation string
	Epoch             uint64
	// Addresses are host:port, as others reach them.
	APIAddr, RemoteAddr, GossipAddr string
	// Version is that of the program.
	Version string
	// Weight is the member's share of the shards, beside those of others; 0 and less
	// count as 1.
	Weight int
	// Draining gives away what it has, Cordoned is given nothing, and Held is given
	// nothing yet, because it has just come back.
	Draining, Cordoned, Held bool
	// State is SUSPECT or DEAD rather than DRAINING where both hold.
	State State
	// Gone: its port has accepted connections and now refuses them, so its process has ended
	// unless a firewall rejects. A dead member without it may only be out of reach.
	Gone bool
}

// Serves tells that a member may be asked.
func (m *Member) Serves() bool { return m.State != Dead && !m.Gone }

// Topology is who is in the cluster, as seen by one node at one moment: who should run
// what follows from it, and never who does. Nobody changes it, also not its members:
// those who want to change them copy them.
type Topology struct {
	// Version grows with every change, on this node only.
	Version uint64
	// Members are ordered by name. The node itself is one of them; those who died stay
	// for a while; those who left in good order are absent.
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

// Retains tells that a cordoned member keeps what it has, because nobody else may take it.
func (t *Topology) Retains(m *Member) bool {
	return m.Cordoned && slices.Contains(Eligible(t.Members), *m)
}

// Others are the members that may be asked, besides the one named.
func (t *Topology) Others(self string) []Member {
	var out []Member
	for _, m := range t.Members {
		if m.Name != self && m.Serves() {
			out = append(out, m)
		}
	}
	return out
}
