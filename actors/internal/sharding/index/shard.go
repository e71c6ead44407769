package index

import (
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/actors/record"
)

// shardEntries is the part of an index for one shard.
type shardEntries struct {
	// entries is sorted by ID. A slice takes a quarter of the memory of a map.
	entries []*Entry
	// entities holds the summaries of completion groups and tasks.
	entities map[record.Address]Summary
	// expires computes [Entry.Expires] from a transfer's finish time. It is set by AddShard.
	expires func(finished time.Time) time.Duration
	// unwritten counts the summaries that are not yet persisted. outdated is true if the store still has summaries that
	// were removed.
	unwritten int
	outdated  bool
}

// find returns the position of id in s.entries, along with its entry, which is nil if id is not present.
func (s *shardEntries) find(id string) (int, *Entry) {
	if n := len(s.entries); n == 0 || s.entries[n-1].ID < id { // fast path: the store lists keys in order
		return n, nil
	}
	at, ok := slices.BinarySearchFunc(s.entries, id, func(e *Entry, id string) int { return strings.Compare(e.ID, id) })
	if !ok {
		return at, nil
	}
	return at, s.entries[at]
}

// summaries returns all summaries of the shard.
func (s *shardEntries) summaries() []Summary {
	all := slices.AppendSeq(make([]Summary, 0, len(s.entities)+len(s.entries)), maps.Values(s.entities))
	for _, e := range s.entries {
		if e.IsSummary() {
			all = append(all, e.summary())
		}
	}
	return all
}

// noteChange is called when a record's summary is added, replaced or removed, and marks the shard's stored summaries as
// needing a rewrite. before and now are the summary's old and new versions; 0 means no summary.
func (x *Index) noteChange(s *shardEntries, before, now uint64) {
	if before == now {
		return
	}
	s.outdated = s.outdated || before != 0
	if now == 0 {
		return
	}
	s.unwritten++
	select {
	case x.summarized <- struct{}{}:
	default:
	}
}

// AddShard adds the stored summaries of a newly acquired shard. expires computes [Entry.Expires] from a transfer's
// finish time.
func (x *Index) AddShard(shard int, c *Contents, expires func(finished time.Time) time.Duration) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := &x.shards[shard]
	s.outdated = c.outdated
	if c.Packed != nil {
		x.packed[shard] = c.Packed
	}
	s.expires = expires
	x.addStored(s, c.Ended)
	x.checker.Step(x.recount)
}

func (x *Index) addStored(s *shardEntries, stored []Summary) {
	s.entries = slices.Grow(s.entries, len(stored))
	for _, summary := range stored {
		if summary.Entry == nil {
			s.putEntity(summary)
			continue
		}
		summary.Entry.Expires = s.expires(summary.Finished())
		x.put(s, summary.Entry)
	}
}

// RemoveShard removes the transfers and summaries of a shard. The summaries stay in the store.
func (x *Index) RemoveShard(shard int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, e := range x.shards[shard].entries {
		x.releaseClaim(e)
		x.forget(e)
	}
	x.shards[shard] = shardEntries{}
	delete(x.packed, shard)
	x.checker.Step(x.recount)
}

// PutEntity adds or replaces the summary of a completion group or a task.
func (x *Index) PutEntity(summary Summary) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := x.unpacked(record.ShardOf(summary.At.ID))
	x.noteChange(s, s.entities[summary.At].version, summary.version)
	s.putEntity(summary)
}

func (s *shardEntries) putEntity(summary Summary) {
	if s.entities == nil {
		s.entities = map[record.Address]Summary{}
	}
	s.entities[summary.At] = summary
}

// RemoveEntity removes the summary of a deleted completion group or task.
func (x *Index) RemoveEntity(at record.Address) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := x.unpacked(record.ShardOf(at.ID))
	x.noteChange(s, s.entities[at].version, 0)
	delete(s.entities, at)
}

// EndedBefore returns the IDs of a shard's transfers that finished before t, except those for which [Entry.IsKept] is
// true.
func (x *Index) EndedBefore(shard int, t time.Time) (ids []string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if p := x.packed[shard]; p != nil && !p.firstEnd().Before(t) {
		return nil
	}
	for _, e := range x.unpacked(shard).entries {
		if e.EndedBefore(t) && !e.IsKept() {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// takeChanged returns the summaries that must be written to bring the given page up to date, keyed by shard, and marks
// them as written. It returns nil if too little has changed to be worth a write.
func (x *Index) takeChanged(page int, due threshold) map[int][]Summary {
	x.mu.Lock()
	defer x.mu.Unlock()
	first := page * record.PageShards
	shards := x.shards[first : first+record.PageShards]
	total := 0
	unwritten := 0
	outdated := false
	for _, s := range shards {
		total += len(s.entries) + len(s.entities)
		unwritten += s.unwritten
		outdated = outdated || s.outdated
	}
	prunes := due.prune && outdated
	if unwritten < max(due.least, total/due.share) && !prunes {
		return nil
	}
	changed := map[int][]Summary{}
	for i := range shards {
		if s := &shards[i]; s.unwritten > 0 || s.outdated {
			changed[first+i] = s.summaries()
			s.unwritten = 0
			s.outdated = false
		}
	}
	return changed
}
