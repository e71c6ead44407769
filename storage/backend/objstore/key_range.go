package objstore

import (
	"context"
	"iter"

	"godwit/transfer/errcode"
)

const (
	// rangeMemory is the maximum memory in bytes used for the prefetched keys of a single key range. keyOverhead is the
	// size of a Key in memory, excluding its strings.
	rangeMemory = 3 << 20
	keyOverhead = 100
	// overlapKeys is how many keys are prefetched past the end of a key range. The overlap ensures that consecutive
	// ranges have a key in common, even if the server omits the first key of the next range.
	overlapKeys = 2
)

var errOutOfOrder = errcode.Errorf(errcode.ListUnsorted, "server ignored the range start or returned unsorted keys")

// keyRange is a paginated listing that starts after a given key. If necessary, it can be read all the way to the end of
// the full listing.
type keyRange struct {
	after string
	pull  func() (Key, error, bool)
	stop  func()
	// early is true while the range is only being prefetched and is not yet the current range. Failed requests are not
	// retried during that time.
	early bool
	// buffer holds the prefetched keys.
	buffer []Key
	// filled, if not nil, receives the result of a background call to fill. No other goroutine may access the range
	// until then.
	filled <-chan error
	// failure is the error returned by fill.
	failure error
}

// openRange returns the range for q. It does not send a request yet.
func (keys Keys) openRange(ctx context.Context, q KeyQuery) *keyRange {
	r := &keyRange{after: q.After, early: q.Ahead}
	retryable := q.Retry.Retryable
	q.Retry.Retryable = func(err error) bool { return !r.early && (retryable == nil || retryable(err)) }
	r.pull, r.stop = iter.Pull2(keys(ctx, q))
	return r
}

// fill prefetches keys until it passes the given upper bound or reaches the memory limit. An empty bound means that
// there is none.
func (r *keyRange) fill(until string) error {
	last := r.after
	var memory, beyond int
	for memory < rangeMemory && beyond < overlapKeys {
		key, err, more := r.pull()
		if err != nil || !more {
			return err
		}
		if key.Name < last {
			return errOutOfOrder
		}
		last = key.Name
		r.buffer = append(r.buffer, key)
		memory += keyOverhead + len(key.Name) + len(key.ETag)
		if until != "" && key.Name > until {
			beyond++
		}
	}
	return nil
}

// await waits for the background call to fill to finish. If that call failed, await drops the buffered keys so that the
// range is never used.
func (r *keyRange) await() {
	if r.filled == nil {
		return
	}
	r.failure = <-r.filled
	if r.failure != nil {
		r.buffer = nil
	}
	r.filled = nil
}

// skipThrough drops the buffered keys up to and including name, and reports whether name was among them.
func (r *keyRange) skipThrough(name string) (found bool) {
	r.await()
	for len(r.buffer) > 0 && r.buffer[0].Name <= name {
		found = r.buffer[0].Name == name
		r.buffer = r.buffer[1:]
	}
	return found
}

// next returns the next key from the buffer or, if that is empty, from the server.
func (r *keyRange) next() (key Key, more bool, err error) {
	if len(r.buffer) == 0 {
		key, err, more = r.pull()
		return key, more, err
	}
	key = r.buffer[0]
	r.buffer = r.buffer[1:]
	return key, true, nil
}

func (r *keyRange) close() {
	r.await()
	r.stop()
}
