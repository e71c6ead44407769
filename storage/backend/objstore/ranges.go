package objstore

import (
	"context"
	"iter"
	"sync/atomic"

	"godwit/internal/panics"
	"godwit/storage/backend"
)

const (
	// serialKeys is how many keys must arrive in sorted order before prefetching starts.
	serialKeys = 10_000
	// rangeKeys is the target number of keys in each prefetched range. Each range adds about two requests to the
	// listing.
	rangeKeys = 8000
	// maxSpan is the upper limit for rangedListing.span. It prevents overflow when span is scaled to correct for
	// inaccurate key count estimates.
	maxSpan = 1 << 40
	// firstRanges is the initial number of key ranges to prefetch. That number grows by one, up to maxRanges, each time
	// a prefetched range is used, and shrinks by one each time a range is discarded.
	firstRanges = 4
	maxRanges   = 16
)

// inRanges returns a Keys that yields the same result, but prefetches later ranges of a large listing in parallel.
//
// The result is correct regardless of the split points and of how the server handles After. The listing follows the
// current range's pages until it reaches a key that the next range also contains, and only then switches to that range.
// A range that failed or does not overlap is discarded, and the current range continues.
func (keys Keys) inRanges(opts backend.ListOptions) Keys {
	limit := maxRanges
	if opts.Concurrency > 0 {
		limit = min(limit, opts.Concurrency-2) // reserve one each for the current range and the folder search
	}
	if limit <= 0 || !opts.Recursive || opts.SortFirst {
		return keys
	}
	return func(ctx context.Context, q KeyQuery) iter.Seq2[Key, error] {
		return func(yield func(Key, error) bool) {
			l := &rangedListing{keys: keys, query: q, limit: limit}
			l.run(ctx, opts.SplitPoints, yield)
		}
	}
}

// rangedListing is the state of [Keys.inRanges].
type rangedListing struct {
	keys  Keys
	query KeyQuery
	// ahead queues the prefetched ranges, in order. The first of them is moved to l.following when it is needed.
	// permits is a semaphore that limits how many ranges are prefetched.
	ahead   chan *keyRange
	permits chan struct{}
	// span is the estimated number of keys to put in each range. The estimates come from the split points and may be
	// inaccurate, so span is adjusted until ranges actually hold about rangeKeys keys.
	span atomic.Int64

	// The remaining fields are owned by the goroutine that yields the keys.

	// current is the range whose keys are being yielded. following is the next range, or nil.
	current, following *keyRange
	// window is the current number of prefetch permits, including those in use. It never exceeds limit.
	window, limit int
}

// run yields all keys in the listing. The given argument holds the caller's split points, and may be nil.
func (l *rangedListing) run(ctx context.Context, given backend.SplitPoints, yield func(Key, error) bool) {
	ctx, cancel := context.WithCancel(ctx)
	l.current = l.keys.openRange(ctx, l.query)
	defer l.close()
	defer cancel()
	sample := &keySample{prefix: l.query.Prefix}
	for {
		key, more, err := l.current.next()
		if !more || !yield(key, err) || err != nil {
			return
		}
		if l.ahead != nil {
			l.switchAt(key.Name)
			continue
		}
		sample.add(key.Name)
		if sample.count > serialKeys && !sample.unsorted {
			l.start(ctx, sample.last, given, l.keys.folders(l.query, sample))
		}
	}
}

// start begins prefetching key ranges after the given path. It uses the first of sources that yields enough split
// points.
func (l *rangedListing) start(ctx context.Context, after string, sources ...backend.SplitPoints) {
	l.ahead = make(chan *keyRange, l.limit)
	l.permits = make(chan struct{}, l.limit)
	l.span.Store(rangeKeys)
	l.grant(firstRanges)
	panics.Go(ctx, func() {
		defer close(l.ahead)
		for _, points := range sources {
			if points != nil && l.split(ctx, points(ctx, after)) {
				return
			}
		}
	})
}

// grant allows up to n more ranges to be prefetched.
func (l *rangedListing) grant(n int) {
	for range min(n, l.limit-l.window) {
		l.window++
		l.permits <- struct{}{}
	}
}

// split starts prefetching a range for each interval between split points, and reports whether it started any. Keys
// before the first interval are left to the current range.
func (l *rangedListing) split(ctx context.Context, points iter.Seq2[string, int64]) bool {
	var after string
	var promised int64
	for path, count := range points {
		promised += count
		if promised < l.span.Load() {
			continue
		}
		until := l.query.keyAt(path)
		if after != "" && !l.addRange(ctx, after, until, promised) {
			return true
		}
		after = until
		promised = 0
	}
	if after == "" {
		return false
	}
	l.addRange(ctx, after, "", promised)
	return true
}

// addRange waits for a permit and starts prefetching a range. It returns false if ctx is done first.
func (l *rangedListing) addRange(ctx context.Context, after, until string, promised int64) bool {
	select {
	case <-l.permits:
	case <-ctx.Done():
		return false
	}
	q := l.query
	q.After = after
	q.Ahead = true
	r := l.keys.openRange(ctx, q)
	r.filled = panics.Start(ctx, func() error {
		if err := r.fill(until); err != nil {
			return err
		}
		found := max(len(r.buffer), rangeKeys/8) // limit how fast span grows
		l.span.Store(min(promised*rangeKeys/int64(found), maxSpan))
		return nil
	})
	l.ahead <- r
	return true
}

// switchAt is called with name, the key that was just yielded. If a prefetched range also contains that key, the
// listing continues from that range, whose keys are already buffered.
func (l *rangedListing) switchAt(name string) {
	for {
		r := l.peek()
		if r == nil || name <= r.after {
			return
		}
		found := r.skipThrough(name)
		if !found && len(r.buffer) > 0 {
			return // the range starts after name
		}
		l.following = nil
		l.window--
		if !found {
			r.close()
			if l.window == 0 && backend.IsTemporary(r.failure) {
				l.grant(1) // keep prefetching after a temporary outage
			}
			continue
		}
		l.current.close()
		l.current = r
		r.early = false
		l.grant(2)
	}
}

// peek returns the next range, or nil if none has been started.
func (l *rangedListing) peek() *keyRange {
	if l.following == nil {
		select {
		case l.following = <-l.ahead:
		default:
		}
	}
	return l.following
}

// close waits for all goroutines to exit. Their context must already be canceled.
func (l *rangedListing) close() {
	l.current.close()
	if l.following != nil {
		l.following.close()
	}
	if l.ahead != nil {
		for r := range l.ahead {
			r.close()
		}
	}
}
