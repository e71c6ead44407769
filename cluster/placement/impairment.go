package placement

import (
	"cmp"
	"slices"
)

// Impairment is the reason why a running member is degraded, or "" if it is healthy. The values appear in gossip, the
// API and metrics, and must never change.
type Impairment string

// Impairment values. Members report their own impairments, except Outdated, which is set by [MarkOutdated].
const (
	NoStore  Impairment = "no-store"
	CutOff   Impairment = "cut-off"
	Shortage Impairment = "shortage"
	NoRoot   Impairment = "no-root"
	NoRoute  Impairment = "no-route"
	Outdated Impairment = "outdated"
)

// NoRootAnywhere is reported instead of [NoRoot] as long as no other member is healthier. Unlike NoRoot, it does not
// cause shards to move. Members detect a fault that affects them all at different times, so the last one to detect it
// would otherwise receive every shard.
const NoRootAnywhere Impairment = "no-root-anywhere"

// Impairments lists all impairments, most serious first.
var Impairments = []Impairment{NoStore, CutOff, Outdated, NoRoot, Shortage, NoRoute, NoRootAnywhere}

// Shown returns the impairment's name in the API and in metrics.
func (i Impairment) Shown() Impairment {
	if i == NoRootAnywhere {
		return NoRoot
	}
	return i
}

// Describe returns a description of the impairment for operators.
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
		return "version is too old for the cluster; upgrade the node"
	}
	return string(i)
}

// Trouble returns why a running member is degraded or unreachable, or "" if it is neither.
func (m *Member) Trouble() string {
	if !m.Serves() {
		return ""
	}
	return cmp.Or(m.Cause, m.Impairment.Describe())
}

// Sidelined reports whether a member is assigned no shards because healthier members are available. This is always true
// for a member that is cut off from the cluster, even though it cannot see the healthier members.
func (t *Topology) Sidelined(m *Member) bool {
	if m == nil || m.Impairment == "" {
		return false
	}
	return m.Impairment == CutOff || !slices.Contains(Eligible(t.Members), *m)
}

// Format returns the record format that all members must support.
func (t *Topology) Format() (format uint32) {
	for _, m := range t.Members {
		if m.Serves() {
			format = max(format, m.ClusterFormat)
		}
	}
	return format
}

// MarkOutdated returns a copy of t in which members that do not support its [Topology.Format] are marked [Outdated].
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
