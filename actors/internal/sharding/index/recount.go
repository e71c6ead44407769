package index

import (
	"errors"
	"maps"

	"godwit/internal/invariants"
)

// recount recomputes the counters and catalogs from the shards' entries and reports any mismatch. It runs only in
// tests; see package invariants. The caller holds mu.
func (x *Index) recount() (items int, err error) {
	running := map[string]struct{}{}
	attention := map[attentionKey]int32{}
	kinds := map[Kind]int{}
	totals := map[Kind]int{}
	buckets := map[uint64]int{}
	withDestination := 0
	for n := range x.shards {
		for _, e := range x.shards[n].entries {
			items++
			k := e.Kind()
			kinds[k]++
			totals[Kind{Status: k.Status, Direction: k.Direction}]++
			if e.Runs() {
				running[e.ID] = struct{}{}
			}
			if code := e.common.Value().attention; code != "" {
				attention[attentionKey{k.Namespace, string(code)}]++
			}
			if e.Destination != "" {
				withDestination++
			}
			for _, bucket := range e.buckets() {
				buckets[bucket]++
			}
		}
	}
	return items + len(x.byTerm), errors.Join(
		invariants.EqualMaps("running transfers", x.running, running),
		invariants.EqualMaps("transfers that need attention", x.attention, attention),
		invariants.EqualMaps("totals", withoutZeros(maps.Clone(x.totals)), totals),
		invariants.EqualMaps("entries by kind", x.ordered.sizes(), kinds),
		invariants.EqualMaps("entries by term", x.byTerm.sizes(), buckets),
		invariants.Equal("entries by destination", x.byDestination.size(), withDestination),
	)
}

func (c *catalog[K, E]) sizes() map[K]int {
	sizes := map[K]int{}
	for kind := range c.kinds {
		sizes[kind] = c.count(kind)
	}
	return withoutZeros(sizes)
}

func (x termIndex) sizes() map[uint64]int {
	sizes := map[uint64]int{}
	for bucket, c := range x {
		sizes[bucket] = c.Len()
	}
	return withoutZeros(sizes)
}

func (d destinations) size() int {
	n := len(d.latest)
	for _, entries := range d.earlier {
		n += len(entries)
	}
	return n
}

func withoutZeros[K comparable](counts map[K]int) map[K]int {
	maps.DeleteFunc(counts, func(_ K, n int) bool { return n == 0 })
	return counts
}
