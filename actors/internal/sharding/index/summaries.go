package index

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage"
)

// threshold determines how much must change before a page of summaries is worth rewriting. least is the minimum number
// of new summaries. They must also make up at least 1/share of this node's records in the page. If prune is set, a
// single outdated summary is enough.
type threshold struct {
	least, share int
	prune        bool
}

// These thresholds trade writes against startup time: records whose summaries were not written have to be read one by
// one at the next startup.
var (
	overNetwork = threshold{least: 32, share: 64}
	// A local data folder uses a higher threshold, because there each changed shard costs a write, while reading a
	// record is cheap.
	inFolder = threshold{least: 256, share: 16}
	// At shutdown, write even a few summaries. Otherwise every later CLI command would have to read those records
	// again. Also remove outdated summaries, since no command runs long enough to reach pruneInterval.
	inFolderAtStop = threshold{least: 4, share: math.MaxInt, prune: true}
)

const (
	// writeInterval is the minimum interval between writes of a summary page.
	writeInterval = time.Second
	// pruneInterval is how often pages that have no other reason to be written are rewritten to
	// remove the summaries of deleted records.
	pruneInterval = 24 * time.Hour
	// maxSharedBytes limits the size of one shard's summaries in a shared page, so that the page fits in a record. It
	// allows about 1,000 summaries. A shard with more gets a record of its own.
	maxSharedBytes = storage.MaxRecordSize/record.PageShards - 1024
	// maxOwnBytes limits the size of a shard's own summary record. Records whose summaries do not fit are read
	// individually.
	maxOwnBytes = storage.MaxRecordSize - 1024
	// parallelWrites is the maximum number of summary records written concurrently.
	parallelWrites = 64
)

// Summaries persists the summaries of finished records in this node's shards, so that a shard's next owner has to read
// only the unfinished records. The summaries are a cache: a missing, outdated or corrupt one costs one read of its
// record.
//
// In a remote store, several shards share one record, called a page, to save requests. In a data folder, each shard has
// its own record, because every byte written grows the log.
//
// Summaries is safe for concurrent use.
type Summaries struct {
	// KeepPacked makes Read leave summaries compressed where possible.
	KeepPacked bool

	store       *record.Store
	index       *Index
	overNetwork bool
	// writing is a lock that makes Flush wait for a write in progress.
	writing chan struct{}
	// own has a hash of each shard's dedicated record as this node last read or wrote it, or 0 if there was none.
	own [record.Shards]atomic.Uint64
}

// NewSummaries returns the summary store for an index. index may be nil for read-only use.
func NewSummaries(store *record.Store, index *Index, overNetwork bool) *Summaries {
	return &Summaries{store: store, index: index, overNetwork: overNetwork, writing: make(chan struct{}, 1)}
}

// Read starts reading the stored summaries of the given shards. The returned function waits for one shard's summaries
// and validates them against that shard's listing from the store.
func (x *Summaries) Read(ctx context.Context, shards []int) func(shard int, listed []storage.Listed) Contents {
	if !x.overNetwork {
		return func(n int, listed []storage.Listed) Contents {
			if len(listed) == 0 {
				return Contents{}
			}
			data := x.open(n, x.readOwn(ctx, n))
			if x.KeepPacked {
				if c, ok := packedContentsOf(listed, data); ok {
					return c
				}
			}
			return contentsOf(listed, decompressSummaries(data))
		}
	}
	pages := map[int]func() map[uint32][]byte{}
	for _, n := range shards {
		if p := n / record.PageShards; pages[p] == nil {
			var page map[uint32][]byte
			read := make(chan struct{})
			panics.Go(ctx, func() {
				defer close(read)
				page = x.store.ReadEnded(ctx, record.EndedPageKey(p))
			})
			pages[p] = func() map[uint32][]byte {
				<-read
				return page
			}
		}
	}
	return func(n int, listed []storage.Listed) Contents {
		sealed := pages[n/record.PageShards]()[uint32(n)]
		if sealed == nil && len(listed) >= overNetwork.least { // not worth a request for fewer records
			sealed = x.readOwn(ctx, n)
		}
		return contentsOf(listed, decompressSummaries(x.open(n, sealed)))
	}
}

// readOwn returns the encrypted summaries from a shard's dedicated record, or nil if there are none.
func (x *Summaries) readOwn(ctx context.Context, shard int) []byte {
	sealed := x.store.ReadEnded(ctx, record.EndedShardKey(shard))[uint32(shard)]
	x.noteOwn(shard, sealed)
	return sealed
}

// noteOwn remembers the content of a shard's dedicated record, and reports whether it differs from the last one.
func (x *Summaries) noteOwn(shard int, sealed []byte) (differs bool) {
	var hash uint64
	if sealed != nil {
		hash = xxhash.Sum64(sealed)
	}
	return x.own[shard].Swap(hash) != hash
}

// isRewritten reports whether another process on the data folder has written a shard's summaries since this one last
// looked. Commands that run together would otherwise all write nearly the same ones, and read each other's.
func (x *Summaries) isRewritten(ctx context.Context, shard int) bool {
	known := x.own[shard].Load()
	return !x.overNetwork && x.readOwn(ctx, shard) != nil && x.own[shard].Load() != known
}

// open decrypts a shard's summaries. It returns nil on error.
func (x *Summaries) open(shard int, sealed []byte) []byte {
	if sealed == nil {
		return nil
	}
	data, _ := x.store.Sealer.Open(record.SummariesName(shard), sealed)
	return data
}

// Run writes summaries as they are added to the index, until ctx is done.
func (x *Summaries) Run(ctx context.Context) {
	ctx = storage.WithPriority(ctx, storage.PriorityBackground)
	prune := time.NewTicker(pruneInterval)
	defer prune.Stop()
	due := inFolder
	if x.overNetwork {
		due = overNetwork
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-prune.C:
			x.write(ctx, threshold{least: due.least, share: due.share, prune: true})
		case <-x.index.summarized:
			x.write(ctx, due)
			_ = retry.Sleep(ctx, writeInterval) // the next select handles cancellation
		}
	}
}

// Flush writes pending summaries when the node shuts down, if there are enough to be worth writing.
func (x *Summaries) Flush(ctx context.Context) {
	if x.overNetwork {
		x.write(ctx, overNetwork)
	} else {
		x.write(ctx, inFolderAtStop)
	}
}

// write writes the summaries that are due.
func (x *Summaries) write(ctx context.Context, due threshold) {
	select {
	case x.writing <- struct{}{}:
		defer func() { <-x.writing }()
	case <-ctx.Done():
		return
	}
	var writes errgroup.Group
	writes.SetLimit(parallelWrites)
	update := func(key string, sealed map[uint32][]byte) {
		writes.Go(panics.Func(ctx, func() error { return x.store.UpdateEnded(ctx, key, sealed) }))
	}
	var err error
	for page := 0; page < record.Shards/record.PageShards && err == nil && ctx.Err() == nil; page++ {
		changed := x.index.takeChanged(page, due)
		maps.DeleteFunc(changed, func(shard int, _ []Summary) bool { return x.isRewritten(ctx, shard) })
		err = x.writePage(page, changed, update)
	}
	if err = cmp.Or(writes.Wait(), err); err != nil && ctx.Err() == nil {
		x.store.Logger.WarnContext(ctx, "failed to write summaries of finished transfers; the next startup will be slower", slog.Any("error", err))
	}
}

// writePage writes each changed shard's summaries to either the shared page or the shard's own record, and removes them
// from the other location.
func (x *Summaries) writePage(page int, changed map[int][]Summary, update func(key string, sealed map[uint32][]byte)) error {
	shared := map[uint32][]byte{}
	for n, summaries := range changed {
		sealed, err := x.seal(n, summaries)
		if err != nil {
			return fmt.Errorf("shard %d: %w", n, err)
		}
		var own []byte
		if !x.overNetwork || len(sealed) > maxSharedBytes {
			own = sealed
			sealed = nil
		}
		shared[uint32(n)] = sealed
		if x.noteOwn(n, own) || own != nil {
			update(record.EndedShardKey(n), map[uint32][]byte{uint32(n): own})
		}
	}
	if x.overNetwork && len(shared) > 0 {
		update(record.EndedPageKey(page), shared)
	}
	return nil
}

// seal encodes and encrypts the summaries of a shard. The result is nil if there are none.
func (x *Summaries) seal(shard int, summaries []Summary) ([]byte, error) {
	if len(summaries) == 0 {
		return nil, nil
	}
	data, err := compressSummaries(summaries, maxOwnBytes, !x.overNetwork)
	if err != nil {
		return nil, err
	}
	return x.store.Sealer.Seal(record.SummariesName(shard), data)
}
