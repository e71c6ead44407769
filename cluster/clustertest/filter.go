package clustertest

import (
	"fmt"
	"maps"
	"slices"
)

// Filter drops some of a host's traffic, in both directions. An open connection stalls at the first dropped write and
// resumes when the filter is removed.
type Filter struct {
	Host string
	// Peers lists the remote addresses to filter, each as ip or ip:port.
	Peers []string
	// Above limits the filter to packets and writes larger than this many bytes. If it is 0, all traffic is dropped,
	// including connection attempts.
	Above int
	// Unreachable makes dials fail immediately, as if there were no route to the host.
	Unreachable bool
}

// covers reports whether the filter applies to traffic between two ip:port addresses.
func (f *Filter) covers(a, b string) bool {
	if hostOf(b) == f.Host {
		a, b = b, a
	}
	return hostOf(a) == f.Host && (slices.Contains(f.Peers, b) || slices.Contains(f.Peers, hostOf(b)))
}

func (f *Filter) describe() string { return fmt.Sprintf("filter %+v", *f) }

// AddFilter applies a filter until remove is called.
func (n *Network) AddFilter(f Filter) (remove func()) {
	n.hits.Expect(f.describe())
	n.change(func() { n.filters = append(n.filters, &f) })
	return func() {
		n.change(func() {
			n.filters = slices.DeleteFunc(n.filters, func(other *Filter) bool { return other == &f })
		})
	}
}

// dropping returns the first filter that would drop a write of the given size between two ip:port addresses, or nil.
func (n *Network) dropping(from, to string, size int) *Filter {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range n.filters {
		if size > f.Above && f.covers(from, to) {
			n.hits.Count(f.describe(), true)
			return f
		}
	}
	return nil
}

// Reset breaks the open connections between a host and its peers, each of which is an ip or ip:port.
func (n *Network) Reset(host string, peers ...string) {
	between := Filter{Host: host, Peers: peers}
	n.mu.Lock()
	open := slices.Collect(maps.Keys(n.conns))
	n.mu.Unlock()
	for _, c := range open {
		if between.covers(c.out.from, c.out.to) {
			c.out.finish(errReset)
		}
	}
}
