package objstore

import (
	"context"
	"iter"

	"godwit/transfer/errcode"
)

const (
	// rangeMemory limits how many bytes of keys a range prefetches. keyOverhead is a key's size in memory, excluding
	// its strings.
	rangeMemory = 3 << 20
	keyOverhead = 100
	// overlapKeys is how many keys a range reads past its end. The next range may omit the first one.
	overlapKeys = 2
)

var errOutOfOrder = errcode.Errorf(errcode.ListUnsorted, "server ignored the range start or returned unsorted keys")

// keyRange is a paginated listing that starts after a given key and can continue to the end of the whole listing.
type keyRange struct {
	after string
	pull  func() (Key, error, bool)
	stop  func()
	// early is set until the listing switches to this range. While it is set, failed pages are not retried.
	early bool
	// buffer holds the prefetched keys.
	buffer []Key
	// filled, if not nil, receives the result of fill. Until then, the fill call owns the range.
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

// fill prefetches keys until it has passed until or reached the memory limit. If until is "", the range has no upper
// bound.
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

// await waits for fill to finish. If it failed, the buffered keys are dropped so that the listing never switches to
// this range.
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
