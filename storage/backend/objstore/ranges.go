package objstore

import (
	"context"
	"iter"
	"sync/atomic"

	"godwit/internal/panics"
	"godwit/storage/backend"
)

const (
	// serialKeys is how many keys must arrive in order before any range is read ahead.
	serialKeys = 10_000
	// rangeKeys is the intended number of keys in a range. A range costs about two requests more than its pages.
	rangeKeys = 8000
	// maxSpan keeps the correction of wrong split points from overflowing.
	maxSpan = 1 << 40
	// firstRanges is how many ranges are read ahead at first. Each range that is used adds one, up to maxRanges, and
	// each that was read in vain takes one away.
	firstRanges = 4
	maxRanges   = 16
)

// inRanges returns Keys with the same result that read later ranges of a large listing ahead.
//
// Neither the split points nor the server's handling of After can make the result wrong. The listing follows one
// chain of pages until it meets a key that the next range has too, and only then continues with that range. A
// range that has failed or does not overlap is dropped, and the chain simply goes on.
func (keys Keys) inRanges(opts backend.ListOptions) Keys {
	limit := maxRanges
	if opts.Concurrency > 0 {
		limit = min(limit, opts.Concurrency-2) // the current range and the search for folders need one each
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
	// ahead has the ranges after following, in order. permits has an element for each range that may be added.
	ahead   chan *keyRange
	permits chan struct{}
	// span is how many keys the split points must promise for a range to get rangeKeys.
	span atomic.Int64

	// The remaining fields belong to the goroutine that yields.

	// current is the range whose keys are yielded, and following the next one or nil.
	current, following *keyRange
	// window counts the permits, including those in use. limit bounds it.
	window, limit int
}

// run yields all keys. The split points of the caller may be nil.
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

// start begins to read ranges after a path, from the first of the sources that has enough split points.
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

// grant adds up to n permits.
func (l *rangedListing) grant(n int) {
	for range min(n, l.limit-l.window) {
		l.window++
		l.permits <- struct{}{}
	}
}

// split adds the ranges between split points, and reports whether there were any. The keys before the first of them
// are left to the current range.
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

// addRange waits for a permit, and begins to read a range. It returns false if ctx ends first.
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
		found := max(len(r.buffer), rangeKeys/8) // so that the span grows in steps
		l.span.Store(min(promised*rangeKeys/int64(found), maxSpan))
		return nil
	})
	l.ahead <- r
	return true
}

// switchAt continues with a later range if that range has the key that was just yielded.
func (l *rangedListing) switchAt(name string) {
	for {
		r := l.peek()
		if r == nil || name <= r.after {
			return
		}
		found := r.skipThrough(name)
		if !found && len(r.buffer) > 0 {
			return // the range begins later
		}
		l.following = nil
		l.window--
		if !found {
			r.close()
			if l.window == 0 && backend.IsTemporary(r.failure) {
				l.grant(1) // an outage must not leave the rest of a long listing serial
			}
			continue
		}
		l.current.close()
		l.current = r
		r.early = false
		l.grant(2)
	}
}

// peek returns the next range, or nil if none has begun.
func (l *rangedListing) peek() *keyRange {
	if l.following == nil {
		select {
		case l.following = <-l.ahead:
		default:
		}
	}
	return l.following
}

// close waits for all goroutines. Their context must have ended.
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
