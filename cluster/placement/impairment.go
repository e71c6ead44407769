package placement

import (
	"cmp"
	"slices"
)

// Impairment is the reason why a running member cannot work, "" for none. The values appear in
// gossip, the API and metrics, and must never change.
type Impairment string

// The impairments. A member reports all but the last itself; see [MarkOutdated].
const (
	NoStore  Impairment = "no-store"
	CutOff   Impairment = "cut-off"
	Shortage Impairment = "shortage"
	NoRoot   Impairment = "no-root"
	NoRoute  Impairment = "no-route"
	Outdated Impairment = "outdated"
)

// NoRootAnywhere takes the place of [NoRoot] while no other member is better off. It moves no shard. Members
// notice a shared fault one after another, so with NoRoot the last of them would get all shards.
const NoRootAnywhere Impairment = "no-root-anywhere"

// Impairments has all impairments, the most serious first.
var Impairments = []Impairment{NoStore, CutOff, Outdated, NoRoot, Shortage, NoRoute, NoRootAnywhere}

// Shown returns the impairment as the API and the metrics name it.
func (i Impairment) Shown() Impairment {
	if i == NoRootAnywhere {
		return NoRoot
	}
	return i
}

// Describe returns a sentence for operators, whose subject is the member.
func (i Impairment) Describe() string {
	switch i {
	case NoStore:
		return "state store is not responding"
	case CutOff:
		return "cannot reach most other nodes; check the node's network"
	case Shortage:
		return "low on disk space or memory"
	case NoRoot, NoRootAnywhere:
		return "cannot access a file root; check the node's mounts"
	case NoRoute:
		return "cannot reach any of the servers that other nodes use; check the node's network and proxy"
	case Outdated:
		return "version is too old for some records in the cluster; upgrade the node"
	}
	return string(i)
}

// Trouble returns why a running member cannot work or cannot be called, or "".
func (m *Member) Trouble() string {
	if !m.Serves() {
		return ""
	}
	return cmp.Or(m.Cause, m.Impairment.Describe())
}

// Sidelined reports whether a member gets no shards because it is impaired and others are not. A
// member that is cut off knows of such others, although they are not in its topology.
func (t *Topology) Sidelined(m *Member) bool {
	if m == nil || m.Impairment == "" {
		return false
	}
	return m.Impairment == CutOff || !slices.Contains(Eligible(t.Members), *m)
}

// Format returns the record format that members must be able to run.
func (t *Topology) Format() (format uint32) {
	for _, m := range t.Members {
		if m.Serves() {
			format = max(format, m.ClusterFormat)
		}
	}
	return format
}

// MarkOutdated returns a copy of a topology in which the members that cannot run its
// [Topology.Format] are [Outdated].
func MarkOutdated(t Topology) Topology {
	format := t.Format()
	t.Members = slices.Clone(t.Members)
	for i, m := range t.Members {
		if m.Format < format && m.Impairment != NoStore {
			t.Members[i].Impairment = Outdated
			t.Members[i].Cause = ""
		}
	}
	return t
}
