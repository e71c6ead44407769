package shardactor

import (
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
)

// maxExamined is the maximum number of entries examined per request. A longer search continues with the next request,
// so that it does not delay other requests.
const maxExamined = 5000

// isLoaded reports whether a shard is fully loaded on this node.
func (r *registry) isLoaded(shard int) bool {
	run := r.shards[shard]
	return run != nil && run.state >= shardReady
}

// loadedShards returns the shards that are fully loaded on this node.
func (r *registry) loadedShards() index.ShardSet {
	loaded := index.NewShardSet()
	for n, run := range r.shards {
		if run.state >= shardReady {
			loaded.Add(n)
		}
	}
	return loaded
}

// list returns the entries that match a query, up to its limit, and a cursor if there may be more.
func (r *registry) list(q *index.Query) (out []*index.Entry, next *index.Cursor) {
	examined := 0
	var last *index.Entry
	r.index.Each(q, func(e *index.Entry) bool {
		examined++
		if e.Matches(q) && r.isLoaded(record.ShardOf(e.ID)) {
			if len(out) == q.Limit {
				next = new(index.PositionOf(out[len(out)-1], q.Order))
				return false
			}
			out = append(out, e)
		}
		last = e
		return examined < maxExamined
	})
	if next == nil && examined == maxExamined {
		next = new(index.PositionOf(last, q.Order))
	}
	return out, next
}
