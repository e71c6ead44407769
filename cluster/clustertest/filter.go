package clustertest

import (
	"fmt"
	"maps"
	"slices"
)

// Filter drops a part of the traffic of a host, in both directions. An open connection stalls at the first
// write that is dropped, and resumes when the filter is removed.
type Filter struct {
	Host string
	// Peers are the other ends, each as ip or ip:port.
	Peers []string
	// Above is the size in bytes of the largest packet or write that passes. With 0, dials get no response.
	Above int
	// Unreachable makes dials fail at once, as without a route.
	Unreachable bool
}

// covers reports whether the filter applies between two ip:port addresses.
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

// dropping returns a filter that drops this many bytes between two ip:port addresses, or nil.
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
