package admission

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
)

// TestHostLimit leases connections to several nodes in turn.
func TestHostLimit(t *testing.T) {
	l := newHostLimit(at(-60))
	for i, step := range []struct {
		node          string
		jobs, running int
		second        int
		want          int
	}{
		{"a", 4, 0, 0, 12},   // no other node needs connections
		{"b", 4, 0, 0, 0},    // a holds all connections until it renews
		{"a", 4, 4, 1, 6},    // a gets half
		{"b", 4, 0, 1, 6},    // b gets the other half
		{"b", 12, 6, 2, 6},   // b is entitled to more, but a still holds the rest
		{"a", 4, 4, 2, 3},    // a's lease shrinks, but four connections are still open
		{"b", 12, 6, 2, 8},   // b cannot use a's open connections
		{"a", 4, 3, 3, 3},    // a closes one connection
		{"b", 12, 8, 3, 9},   // b gets the closed connection
		{"b", 12, 9, 10, 12}, // a's lease has expired
		{"c", 1, 0, 10, 0},
	} {
		if got := l.lease(step.node, demand{host: "example.com:443", jobs: step.jobs, connections: step.running}, leaseParams{limit: 12, nodes: 3}, at(step.second)).connections; got != step.want {
			t.Fatalf("step %d: %s may open %d, want %d", i, step.node, got, step.want)
		}
	}
	if l.unused(at(11)) || !l.unused(at(20)) {
		t.Error("a limit is unused when nobody renews")
	}
}

// TestHostLimitAfterCoordinatorChange checks that no node gets more than an equal share while leases from a previous
// coordinator may still be valid.
func TestHostLimitAfterCoordinatorChange(t *testing.T) {
	l := newHostLimit(at(0))
	if got := l.lease("a", demand{host: "example.com:443", jobs: 9}, leaseParams{limit: 12, nodes: 3}, at(1)).connections; got != 4 {
		t.Errorf("a may open %d, want its static 4", got)
	}
	if got := l.lease("a", demand{host: "example.com:443", jobs: 9, connections: 4}, leaseParams{limit: 12, nodes: 3}, at(5)).connections; got != 12 {
		t.Errorf("a may open %d, want all", got)
	}
}

// TestHostLimitProperties checks that nodes that request and open connections at random never exceed the limit in
// total, as long as each stays within its lease.
func TestHostLimitProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.IntRange(1, 40).Draw(t, "limit")
		l := newHostLimit(at(-60))
		type node struct{ lease, running int }
		nodes := map[string]*node{}
		now := at(0)
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			name := fmt.Sprint("n", rapid.IntRange(1, 4).Draw(t, "node"))
			n := nodes[name]
			if n == nil {
				n = &node{}
				nodes[name] = n
			}
			jobs := rapid.IntRange(max(1, n.running), 50).Draw(t, "jobs")
			n.lease = l.lease(name, demand{host: "example.com:443", jobs: jobs, connections: n.running}, leaseParams{limit: limit, nodes: 1}, now).connections
			if n.lease < 0 {
				t.Fatalf("%s may open %d", name, n.lease)
			}
			n.running = rapid.IntRange(0, max(n.lease, n.running)).Draw(t, "running")
			total := 0
			for _, other := range nodes {
				total += other.running
			}
			if total > limit {
				t.Fatalf("%d connections to a host that takes %d", total, limit)
			}
			now = now.Add(time.Millisecond)
		}
	})
}
