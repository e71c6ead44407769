package index

import (
	"cmp"
	"context"

	"godwit/actors/record"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Query selects transfers for List.
type Query struct {
	// Namespace is the namespace whose transfers are selected, or [namespace.All]; "" means the
	// default namespace.
	Namespace string
	// Statuses lists statuses by their API names. An empty list selects all.
	Statuses  []string
	Labels    map[string]string
	Direction request.Direction
	// Kinds lists [request.Spec.ListedKind] values. An empty list selects all.
	Kinds []string
	// Group and CompletionGroup filter by group name; "" matches any. Unacknowledged omits acknowledged transfers.
	Group, CompletionGroup string
	Unacknowledged         bool
	// TopLevel omits the members of completion groups and the files of syncs.
	TopLevel bool
	// TakenFrom selects the transfers that last moved away from this node while they were running; "" matches any. See
	// [transfer.State.TakenFrom].
	TakenFrom string
	// Node selects transfers by owning node; "" matches any. Entries do not record their owner, so [Entry.Matches]
	// ignores this field.
	Node string
	// Destination selects transfers by [DestinationKey]; "" matches any. To match an upload, Direction must also be
	// set.
	Destination string
	// Destinations selects transfers with any of these canonical destinations. An empty list selects all.
	Destinations []string
	// Search selects transfers whose ID or URLs contain this string or that have it as a label, ignoring case; "" matches any.
	Search string
	// NeedsAttention selects transfers with a [transfer.State.Problem], and AttentionCode selects
	// those with the given error.
	NeedsAttention bool
	AttentionCode  string
	Order          Order
	Descending     bool
	// Brief requests only the ID, status and sort keys, so that the records do not have to be read.
	Brief bool
	// After is the cursor returned with the previous page, or zero for the first page.
	After Cursor
	// Limit is the maximum number of results. It must be at least 1.
	Limit int
}

// Includes reports whether the query covers a namespace.
func (q *Query) Includes(ns string) bool {
	return namespace.Selects(cmp.Or(q.Namespace, namespace.Default), ns)
}

// ShardSet is a set of shards, with one bit per shard.
type ShardSet []byte

// NewShardSet returns an empty set.
func NewShardSet() ShardSet { return make(ShardSet, record.Shards/8) }

// Add adds a shard.
func (s ShardSet) Add(n int) { s[n/8] |= 1 << (n % 8) }

// Merge adds the shards of another set. A set of a different length belongs to a different cluster
// and is ignored.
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

// Missing returns the shards that are not in the set, in order.
func (s ShardSet) Missing() []int {
	var out []int
	for n := range 8 * len(s) {
		if s[n/8]&(1<<(n%8)) == 0 {
			out = append(out, n)
		}
	}
	return out
}

// Page is one page of a list. Next is nil on the last page.
type Page struct {
	Transfers []*record.View
	Next      *Cursor
}

// Visit calls visit for the transfers on all pages that list returns for q, until visit returns false.
func Visit(ctx context.Context, list func(context.Context, Query) (Page, error), q Query, visit func(*record.View) bool) error {
	for {
		page, err := list(ctx, q)
		if err != nil {
			return err
		}
		for _, view := range page.Transfers {
			if !visit(view) {
				return nil
			}
		}
		if page.Next == nil {
			return nil
		}
		q.After = *page.Next
	}
}
