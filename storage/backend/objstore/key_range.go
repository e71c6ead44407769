package objstore

import (
	"context"
	"iter"

	"godwit/transfer/errcode"
)

const (
	// rangeMemory is how many bytes of keys a range reads ahead. keyOverhead is the memory of a key without its strings.
	rangeMemory = 3 << 20
	keyOverhead = 100
	// overlapKeys is how many keys a range reads beyond its end. The next range may lack the first of them.
	overlapKeys = 2
)

var errOutOfOrder = errcode.Errorf(errcode.ListUnsorted, "server ignored the range start or returned unsorted keys")

// keyRange is a chain of pages that begins after a key, and can be followed to the end of the listing.
type keyRange struct {
	after string
	pull  func() (Key, error, bool)
	stop  func()
	// early is set until the listing continues with the range. Meanwhile a failed page is not waited for.
	early bool
	// buffer has the keys that were read ahead.
	buffer []Key
	// filled, if not nil, receives the result of fill. Until then the range belongs to that call.
	filled <-chan error
	// failure is that result.
	failure error
}

// openRange returns the range of a query, without a request.
func (keys Keys) openRange(ctx context.Context, q KeyQuery) *keyRange {
	r := &keyRange{after: q.After, early: q.Ahead}
	retryable := q.Retry.Retryable
	q.Retry.Retryable = func(err error) bool { return !r.early && (retryable == nil || retryable(err)) }
	r.pull, r.stop = iter.Pull2(keys(ctx, q))
	return r
}

// fill reads ahead until the range has passed a key, or its memory is used up. If until is "", the range has no end.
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

// await waits for fill. A range that has failed keeps no keys, so the listing never continues with it.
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

// skipThrough drops the buffered keys up to and including a name, and reports whether the name was among them.
func (r *keyRange) skipThrough(name string) (found bool) {
	r.await()
	for len(r.buffer) > 0 && r.buffer[0].Name <= name {
		found = r.buffer[0].Name == name
		r.buffer = r.buffer[1:]
	}
	return found
}

// next returns the next key, from the buffer or else from the server.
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
