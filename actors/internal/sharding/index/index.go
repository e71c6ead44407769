package index

import (
	"slices"
	"sync"

	"godwit/actors/record"
	"godwit/internal/invariants"
)

// Meter records the number of transfers in each state. Implementations must be safe for concurrent use and must not
// block.
type Meter interface {
	// Transfers records the total across all namespaces.
	Transfers(status, direction string, n int)
	NamespaceTransfers(namespace, status, direction string, n int)
}

// Index holds the entries for all transfers of one node incarnation. Shards write to it and the registry reads it
// directly, because messages would account for a third of the cost of a small transfer.
type Index struct {
	mu sync.Mutex
	// meter is nil after Close.
	meter  Meter
	shards [record.Shards]shardEntries
	// packed holds the shards whose summaries are still compressed and have not been added to the index yet.
	packed map[int]*Packed
	// summarized is signaled when a summary of a finished record is added, to wake the goroutine that persists the
	// summaries.
	summarized chan struct{}
	// byDestination indexes all transfers by destination, including finished ones. At most one per destination can be
	// live.
	byDestination destinations
	// claims holds the destinations reserved by new or retried transfers that are not yet listed as active in the
	// index.
	claims  map[string]string
	running map[string]struct{}
	// ordered holds all entries. attention counts the entries that need attention, and totals counts all entries by
	// kind, ignoring the namespace.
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
		packed:        map[int]*Packed{},
		summarized:    make(chan struct{}, 1),
		byDestination: newDestinations(),
		claims:        map[string]string{},
		running:       map[string]struct{}{},
		ordered:       newCatalog(),
		byTerm:        termIndex{},
		attention:     map[attentionKey]int32{},
		totals:        map[Kind]int{},
	}
}

// Put implements shardactor.Index.
func (x *Index) Put(e *Entry) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := x.unpacked(record.ShardOf(e.ID))
	x.noteChange(s, x.put(s, e), e.version)
	x.checker.Step(x.recount)
}

// put adds or replaces an entry. If the replaced entry was the summary of a finished transfer, put returns its version
// hash; otherwise it returns 0.
func (x *Index) put(s *shardEntries, e *Entry) (replaced uint64) {
	if at, old := s.find(e.ID); old != nil {
		x.forget(old)
		replaced = old.version
		s.entries[at] = e
	} else {
		s.entries = slices.Insert(s.entries, at, e)
	}
	if !e.Terminal() {
		x.releaseClaim(e) // the entry itself now reserves the destination
	}
	if e.Runs() {
		x.running[e.ID] = struct{}{}
	}
	x.byDestination.add(e)
	x.ordered.add(e.Kind(), e)
	x.byTerm.add(e)
	x.count(e, 1)
	return replaced
}

// Remove implements shardactor.Index.
func (x *Index) Remove(e *Entry) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.releaseClaim(e)
	s := x.unpacked(record.ShardOf(e.ID))
	if at, known := s.find(e.ID); known != nil {
		x.forget(known)
		x.noteChange(s, known.version, 0)
		s.entries = slices.Delete(s.entries, at, at+1)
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

// releaseClaim removes an entry's destination reservation.
func (x *Index) releaseClaim(e *Entry) {
	if x.claims[e.Destination] == e.ID {
		delete(x.claims, e.Destination)
	}
}

// count updates the counters after an entry is added or removed.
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

// countWithNested returns the number of entries of kind k, counting both top-level transfers and those that belong to a
// sync or a completion group.
func (x *Index) countWithNested(k Kind) int {
	other := k
	other.Nested = !k.Nested
	return x.ordered.count(k) + x.ordered.count(other)
}

// Close resets the transfer count metrics to zero and stops updating them.
func (x *Index) Close() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for k := range x.ordered.kinds {
		x.meter.Transfers(k.Status, string(k.Direction), 0)
		x.meter.NamespaceTransfers(k.Namespace, k.Status, string(k.Direction), 0)
	}
	x.meter = nil
}

// Len returns the number of transfers, excluding those whose summaries are still compressed.
func (x *Index) Len() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.ordered.Len()
}

// Entry returns a transfer's entry, or nil if there is none.
func (x *Index) Entry(id string) *Entry {
	x.mu.Lock()
	defer x.mu.Unlock()
	_, e := x.unpacked(record.ShardOf(id)).find(id)
	return e
}

// Shard returns the entries of a shard.
func (x *Index) Shard(shard int) []*Entry {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.unpacked(shard).entries)
}

// Writer returns the ID of the live transfer that writes to a destination, or "" if there is none.
func (x *Index) Writer(destination string) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	id := x.claims[destination]
	x.byDestination.each(destination, func(e *Entry) bool {
		if id == "" && !e.Terminal() {
			id = e.ID
		}
		return id == ""
	})
	return id
}

// Claim reserves a destination for a transfer unless it is already reserved. The caller must first check that
// [Index.Writer] reports no transfer for it.
func (x *Index) Claim(destination, id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if destination != "" && x.claims[destination] == "" {
		x.claims[destination] = id
	}
}

// Release removes a transfer's reservation of a destination.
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
	for k := range x.ordered.kinds {
		if ns == "" || ns == k.Namespace {
			transfers[k.Status] += int32(x.ordered.count(k))
		}
	}
	for key, n := range x.attention {
		if ns == "" || ns == key.namespace {
			attention[key.code] += n
		}
	}
	for _, p := range x.packed {
		p.count(ns, transfers, attention)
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
		x.walk(q, visit)
		return
	}
	x.unpackDestinations(keys)
	var found []*Entry
	for _, key := range keys {
		x.byDestination.each(key, func(e *Entry) bool {
			if e.Follows(q) {
				found = append(found, e)
			}
			return true
		})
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
