package index

import (
	"cmp"

	"godwit/actors/record"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Query selects transfers for List.
type Query struct {
	// Namespace is the only one whose transfers are selected; "" means the default namespace.
	Namespace string
	// Statuses are API names; none means all.
	Statuses  []string
	Labels    map[string]string
	Direction request.Direction
	// Group and CompletionGroup are names, "" for any; Unacknowledged leaves out
	// those whose end was noticed.
	Group, CompletionGroup string
	Unacknowledged         bool
	// Destination is canonical, "" for any.
	Destination string
	// Destinations are canonical; a transfer has one of them. None means any.
	Destinations []string
	// Search is a text in the id or in a URL, in any case, "" for any.
	Search string
	// NeedsAttention selects what does not go on by itself, AttentionCode those with
	// this error.
	NeedsAttention bool
	AttentionCode  string
	Order          Order
	Descending     bool
	// Brief asks only for id, status and what orders transfers: their records need not
	// be read.
	Brief bool
	// After is the Cursor of the previous page, zero for the first.
	After Cursor
	// Limit is at least 1.
	Limit int
}

// Includes reports whether a namespace is that of the query.
func (q *Query) Includes(ns string) bool { return ns == cmp.Or(q.Namespace, namespace.Default) }

// Cursor is a position in a list: a time in nanoseconds since 1970 or a size, as its
// order says, and then the id.
type Cursor = Place

// ShardSet is a set of shards, a bit each.
type ShardSet []byte

// NewShardSet returns an empty set.
func NewShardSet() ShardSet { return make(ShardSet, record.Shards/8) }

// Add adds a shard.
func (s ShardSet) Add(n int) { s[n/8] |= 1 << (n % 8) }

// Merge adds the shards of another set; one of another length is of another
// cluster and adds nothing.
func (s ShardSet) Merge(other []byte) {
	if len(other) != len(s) {
		return
	}
	for i, b := range other {
		s[i] |= b
	}
}

// Intersect removes the shards that are not in another set.
func (s ShardSet) Intersect(other []byte) {
	if len(other) != len(s) {
		clear(s)
		return
	}
	for i, b := range other {
		s[i] &= b
	}
}

// Missing are the shards that are not in the set, in order.
func (s ShardSet) Missing() []int {
	var out []int
	for n := range 8 * len(s) {
		if s[n/8]&(1<<(n%8)) == 0 {
			out = append(out, n)
		}
	}
	return out
}
