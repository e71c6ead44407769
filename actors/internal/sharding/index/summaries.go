package index

import (
	"compress/flate"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage"
)

const (
	// A page is a record that holds the summaries of several shards. This node writes a page once
	// it has at least minUnwritten new summaries for it, and these make up at least
	// 1/unwrittenShare of the node's summaries for that page. Higher thresholds would slow down a
	// takeover, and lower ones would cost more writes.
	minUnwritten   = 32
	unwrittenShare = 64
	// writeInterval is the shortest time between two writes of a page.
	writeInterval = time.Second
	// pruneInterval is how often pages that have no other reason to be written are rewritten to
	// remove the summaries of deleted records.
	pruneInterval = 24 * time.Hour
	// maxShardBytes limits the summaries of one shard, so that a page fits into a record. It is
	// enough for about 1,000 summaries. Records whose summaries do not fit are read individually.
	maxShardBytes = storage.MaxRecordSize/record.PageShards - 1024
)

// Summaries keeps the summaries of the ended records of this node's shards in the store, so that
// the next owner of a shard reads only unfinished records. They are a cache: a summary that is
// missing, outdated or damaged costs one read of its record.
//
// It is safe for concurrent use. A nil *Summaries stores nothing.
type Summaries struct {
	store *record.Store
	// added is signaled when a summary is added.
	added chan struct{}

	mu     sync.Mutex
	shards [record.Shards]shardSummaries
}

type shardSummaries struct {
	all map[record.Address]Summary
	// unwritten counts the summaries that the store does not have. outdated means that the store
	// still has summaries that were removed.
	unwritten int
	outdated  bool
}

// NewSummaries returns the summaries of a node without shards.
func NewSummaries(store *record.Store) *Summaries {
	return &Summaries{store: store, added: make(chan struct{}, 1)}
}

// Read starts reading the stored summaries of some shards. The returned function waits for the
// summaries of one shard and compares them with the shard's listing.
func (x *Summaries) Read(ctx context.Context, shards []int) func(shard int, listed []storage.Listed) Contents {
	if x == nil {
		return func(_ int, listed []storage.Listed) Contents { return contentsOf(listed, nil) }
	}
	pages := map[int]func() map[uint32][]byte{}
	for _, n := range shards {
		if p := n / record.PageShards; pages[p] == nil {
			var page map[uint32][]byte
			read := make(chan struct{})
			panics.Go(ctx, func() {
				defer close(read)
				page = x.store.ReadEnded(ctx, p)
			})
			pages[p] = func() map[uint32][]byte {
				<-read
				return page
			}
		}
	}
	return func(n int, listed []storage.Listed) Contents {
		sealed := pages[n/record.PageShards]()[uint32(n)]
		if sealed == nil {
			return contentsOf(listed, nil)
		}
		data, _ := x.store.Sealer.Open(record.SummariesName(n), sealed) // after an error there are no summaries
		return contentsOf(listed, decompressSummaries(data))
	}
}

// Acquire begins to track a shard that this node has acquired, starting from the stored summaries
// in c.
func (x *Summaries) Acquire(shard int, c *Contents) {
	if x == nil {
		return
	}
	all := make(map[record.Address]Summary, len(c.Ended))
	for _, s := range c.Ended {
		all[s.At] = s
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.shards[shard] = shardSummaries{all: all, outdated: c.outdated}
}

// Release forgets a shard. Its summaries stay in the store.
func (x *Summaries) Release(shard int) {
	if x == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.shards[shard] = shardSummaries{}
}

// Add adds or replaces the summary of a record.
func (x *Summaries) Add(s Summary) {
	if x == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	shard := &x.shards[record.ShardOf(s.At.ID)]
	if shard.all == nil {
		return
	}
	if shard.all[s.At].version != s.version {
		shard.unwritten++
		select {
		case x.added <- struct{}{}:
		default:
		}
	}
	shard.all[s.At] = s
}

// Remove removes the summary of a record that has changed or was deleted.
func (x *Summaries) Remove(at record.Address) {
	if x == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	shard := &x.shards[record.ShardOf(at.ID)]
	if _, ok := shard.all[at]; ok {
		delete(shard.all, at)
		shard.outdated = true
	}
}

// Run writes pages as summaries are added, until ctx ends.
func (x *Summaries) Run(ctx context.Context) {
	ctx = storage.WithPriority(ctx, storage.PriorityBackground)
	prune := time.NewTicker(pruneInterval)
	defer prune.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-prune.C:
			x.write(ctx, true)
		case <-x.added:
			x.write(ctx, false)
			_ = retry.Sleep(ctx, writeInterval) // the next select handles the end of ctx
		}
	}
}

// Flush writes the pages that are due, without waiting for the next interval.
func (x *Summaries) Flush(ctx context.Context) {
	if x != nil {
		x.write(ctx, false)
	}
}

// write writes the pages that are due. If prune is set, it also writes pages with outdated
// summaries.
func (x *Summaries) write(ctx context.Context, prune bool) {
	var writes errgroup.Group
	for page := range record.Shards / record.PageShards {
		changed := x.takeChanged(page, prune)
		if changed == nil {
			continue
		}
		writes.Go(panics.Func(ctx, func() error {
			sealed, err := x.seal(changed)
			if err == nil {
				err = x.store.UpdateEnded(ctx, page, sealed)
			}
			return err
		}))
	}
	if err := writes.Wait(); err != nil && ctx.Err() == nil {
		x.store.Logger.WarnContext(ctx, "summaries of ended records not written; the next start will take longer", slog.Any("error", err))
	}
}

// takeChanged returns the summaries of the changed shards of a page, or nil if it is not due.
func (x *Summaries) takeChanged(page int, prune bool) map[int][]Summary {
	x.mu.Lock()
	defer x.mu.Unlock()
	first := page * record.PageShards
	shards := x.shards[first : first+record.PageShards]
	total := 0
	unwritten := 0
	outdated := false
	for _, s := range shards {
		total += len(s.all)
		unwritten += s.unwritten
		outdated = outdated || s.outdated
	}
	if unwritten < max(minUnwritten, total/unwrittenShare) && !(prune && outdated) {
		return nil
	}
	changed := map[int][]Summary{}
	for i := range shards {
		if s := &shards[i]; s.unwritten > 0 || s.outdated {
			changed[first+i] = slices.Collect(maps.Values(s.all))
			s.unwritten = 0
			s.outdated = false
		}
	}
	return changed
}

// seal encodes and encrypts the summaries of shards. The result is nil for a shard without any.
func (x *Summaries) seal(shards map[int][]Summary) (map[uint32][]byte, error) {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	out := map[uint32][]byte{}
	for n, summaries := range shards {
		out[uint32(n)] = nil
		if len(summaries) == 0 {
			continue
		}
		data, err := compressSummaries(w, summaries, maxShardBytes)
		if err == nil {
			out[uint32(n)], err = x.store.Sealer.Seal(record.SummariesName(n), data)
		}
		if err != nil {
			return nil, fmt.Errorf("shard %d: %w", n, err)
		}
	}
	return out, nil
}
