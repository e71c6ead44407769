package namespace

import (
	"net/netip"
	"slices"
	"strings"
)

// Settings specifies the resources that a namespace's jobs may use. Its slices are never modified.
type Settings struct {
	Name string
	// Roots lists the absolute paths of the folders that the namespace may access. They must be inside the node's
	// roots. [Default] has no roots of its own; it may access everything in the node's roots that does not belong to
	// another namespace.
	Roots []string
	// ClosedRoots is set only for [Default]. It lists the former roots of other namespaces, which it may not access either.
	ClosedRoots []string
	// EgressAllow lists the networks that the namespace may connect to in addition to public addresses. [Default] uses
	// the node's list instead.
	EgressAllow []netip.Prefix
	// Commands are the names of the node's commands that tasks may run. [Default] may run all.
	Commands []string
	// Weight is the namespace's share of slots and connections, relative to others; 0 means 1.
	Weight int
	// MaxRunning and MaxQueued limit the running and the waiting transfers; 0 means no limit.
	MaxRunning, MaxQueued int
}

// Directory returns the current settings of namespaces. Implementations must be safe for concurrent
// use and must not block, because actors call them.
type Directory interface {
	// Lookup returns the settings for the named namespace and reports whether it exists. [Default] always exists.
	Lookup(name string) (Settings, bool)
	// All returns the settings of all namespaces, [Default] included, sorted by name. The caller
	// must not modify the slice.
	All() []Settings
}

// Fixed is a [Directory] that never changes. The zero value has only [Default].
type Fixed []Settings

// Lookup implements [Directory].
func (f Fixed) Lookup(name string) (Settings, bool) {
	if i := slices.IndexFunc(f, func(s Settings) bool { return s.Name == name }); i >= 0 {
		return f[i], true
	}
	return Settings{Name: name}, name == Default
}

// All implements [Directory].
func (f Fixed) All() []Settings {
	all := slices.Clone(f)
	if !slices.ContainsFunc(all, func(s Settings) bool { return s.Name == Default }) {
		all = append(all, Settings{Name: Default})
	}
	slices.SortFunc(all, func(a, b Settings) int { return strings.Compare(a.Name, b.Name) })
	return all
}
