package index

import (
	"maps"
	"slices"
	"sync"

	"godwit/actors/record"
	"godwit/internal/invariants"
)

// Meter receives the number of transfers in a state. Implementations must be safe for concurrent
// use and must not block.
type Meter interface {
	// Transfers has the sum for all namespaces.
	Transfers(status, direction string, n int)
	NamespaceTransfers(namespace, status, direction string, n int)
}

// Index has the entries of all transfers of one incarnation of a node. Shards write to it and the
// registry reads it directly, without messages, which would account for a third of the work for a
// small transfer.
type Index struct {
	mu sync.Mutex
	// meter is nil when the incarnation has ended.
	meter Meter
	// shards have the entries by shard and id.
	shards map[int]map[string]*Entry
	// byDestination has all transfers by destination, including ended ones. Only one of them can be live.
	byDestination destinations
	// claims holds the destinations reserved by new and retried transfers whose entries do not yet
	// show them as the writer.
	claims  map[string]string
	running map[string]struct{}
	// ordered has all entries. attention counts the entries that need a user's attention, and
	// totals counts all entries by kind, ignoring the namespace.
	ordered   *entryCatalog
	byTerm    termIndex
	attention map[attentionKey]int32
	totals    map[Kind]int
	checker   invariants.Checker
}

type attentionKey struct{ namespace, code string }

// NewIndex returns an empty index.
func NewIndex(meter Meter) *Index {
	return &Index{
		meter:         meter,
		shards:        map[int]map[string]*Entry{},
		byDestination: newDestinations(),
		claims:        map[string]string{},
		running:       map[string]struct{}{},
		ordered:       newCatalog(),
		byTerm:        termIndex{},
		attention:     map[attentionKey]int32{},
		totals:        map[Kind]int{},
	}
}

// SortOnDemand saves memory on a node whose transfers are seldom listed. The first list in each order is slower.
func (x *Index) SortOnDemand() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.ordered.onDemand = true
}

// Put implements shard.Index.
func (x *Index) Put(e *Entry) {
	x.mu.Lock()
	defer x.mu.Unlock()
	entries := x.shards[record.ShardOf(e.ID)]
	if entries == nil {
		entries = map[string]*Entry{}
		x.shards[record.ShardOf(e.ID)] = entries
	}
	if old := entries[e.ID]; old != nil {
		x.forget(old)
	}
	entries[e.ID] = e
	if !e.Terminal() {
		x.releaseClaim(e) // its entry says so from now on
	}
	if e.Runs() {
		x.running[e.ID] = struct{}{}
	}
	x.byDestination.add(e)
	x.ordered.add(e.Kind(), e)
	x.byTerm.add(e)
	x.count(e, 1)
	x.checker.Step(x.recount)
}

// Remove implements shard.Index.
func (x *Index) Remove(e *Entry) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.releaseClaim(e)
	entries := x.shards[record.ShardOf(e.ID)]
	if known := entries[e.ID]; known != nil {
		x.forget(known)
		delete(entries, e.ID)
	}
	x.checker.Step(x.recount)
}

// forget removes an entry from all maps.
func (x *Index) forget(e *Entry) {
	delete(x.running, e.ID)
	x.byDestination.remove(e)
	x.ordered.Remove(e.Kind(), e)
	x.byTerm.remove(e)
	x.count(e, -1)
}

// releaseClaim removes the claim of an entry.
func (x *Index) releaseClaim(e *Entry) {
	if x.claims[e.Destination] == e.ID {
		delete(x.claims, e.Destination)
	}
}

// count updates the counts after an entry was added or removed.
func (x *Index) count(e *Entry, by int32) {
	k := e.Kind()
	total := Kind{Status: k.Status, Direction: k.Direction}
	x.totals[total] += int(by)
	if x.meter != nil {
		x.meter.Transfers(k.Status, string(k.Direction), x.totals[total])
		x.meter.NamespaceTransfers(k.Namespace, k.Status, string(k.Direction), x.countWithNested(k))
	}
	key := attentionKey{k.Namespace, string(e.common.Value().attention)}
	if key.code == "" {
		return
	}
	x.attention[key] += by
	if x.attention[key] == 0 {
		delete(x.attention, key)
	}
}

// countWithNested returns the number of entries of a kind, whether or not they are nested.
func (x *Index) countWithNested(k Kind) int {
	other := k
	other.Nested = !k.Nested
	return x.ordered.count(k) + x.ordered.count(other)
}

// RemoveShard removes the transfers of a shard.
func (x *Index) RemoveShard(shard int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, e := range x.shards[shard] {
		x.releaseClaim(e)
		x.forget(e)
	}
	delete(x.shards, shard)
	x.checker.Step(x.recount)
}

// Close resets the meter and stops counting.
func (x *Index) Close() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, k := range x.ordered.Kinds() {
		x.meter.Transfers(k.Status, string(k.Direction), 0)
		x.meter.NamespaceTransfers(k.Namespace, k.Status, string(k.Direction), 0)
	}
	x.meter = nil
}

// Len returns the number of transfers.
func (x *Index) Len() (n int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, entries := range x.shards {
		n += len(entries)
	}
	return n
}

// Entry returns the entry of a transfer, nil if there is none.
func (x *Index) Entry(id string) *Entry {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.shards[record.ShardOf(id)][id]
}

// Shard returns the entries of a shard.
func (x *Index) Shard(shard int) []*Entry {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Collect(maps.Values(x.shards[shard]))
}

// Writer returns the live transfer that writes to a destination, "" for none.
func (x *Index) Writer(destination string) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.writer(destination)
}

func (x *Index) writer(destination string) string {
	if id := x.claims[destination]; id != "" {
		return id
	}
	for e := range x.byDestination.of(destination) {
		if !e.Terminal() {
			return e.ID
		}
	}
	return ""
}

// Claim reserves a destination for a transfer, unless it is reserved. The caller has checked that
// there is no [Index.Writer].
func (x *Index) Claim(destination, id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if destination != "" && x.claims[destination] == "" {
		x.claims[destination] = id
	}
}

// Release removes the reservation of a transfer for a destination.
func (x *Index) Release(destination, id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.releaseClaim(&Entry{ID: id, Destination: destination})
}

// SomeRunning returns up to limit running transfers.
func (x *Index) SomeRunning(limit int) []string {
	x.mu.Lock()
	defer x.mu.Unlock()
	ids := make([]string, 0, min(len(x.running), limit))
	for id := range x.running {
		if len(ids) == limit {
			break
		}
		ids = append(ids, id)
	}
	return ids
}

// Counts returns the number of transfers by status, and the number of transfers that need attention
// by error code. It covers the namespace ns, or all namespaces if ns is "".
func (x *Index) Counts(ns string) (transfers, attention map[string]int32) {
	x.mu.Lock()
	defer x.mu.Unlock()
	transfers = map[string]int32{}
	attention = map[string]int32{}
	for _, k := range x.ordered.Kinds() {
		if ns == "" || ns == k.Namespace {
			transfers[k.Status] += int32(x.ordered.count(k))
		}
	}
	for key, n := range x.attention {
		if ns == "" || ns == key.namespace {
			attention[key.code] += n
		}
	}
	return transfers, attention
}

// Each visits, in order, the entries that may match a query, until visit returns false.
func (x *Index) Each(q *Query, visit func(*Entry) bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	keys := q.Destinations
	if q.Destination != "" {
		keys = []string{q.Destination}
	}
	if len(keys) == 0 {
		walk := walk{By: q.Order, Descending: q.Descending}
		if q.After != (Cursor{}) {
			walk.After = &q.After
		}
		x.byTerm.narrow(x.ordered, q).each(walk, func(k Kind) bool { return k.matches(q) }, visit)
		return
	}
	var found []*Entry
	for _, key := range keys {
		for e := range x.byDestination.of(key) {
			if e.Follows(q) {
				found = append(found, e)
			}
		}
	}
	slices.SortFunc(found, func(a, b *Entry) int {
		return q.Compare(PositionOf(a, q.Order), PositionOf(b, q.Order))
	})
	for _, e := range found {
		if !visit(e) {
			return
		}
	}
}
