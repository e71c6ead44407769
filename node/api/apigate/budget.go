package apigate

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"runtime/debug"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/api/translate"
	"godwit/transfer/errcode"
)

const (
	maxBuffered = 1 << 30 // total bytes of the request bodies that a node keeps on disk
	bufferStep  = 1 << 20 // bytes of maxBuffered that a body reserves at a time
	// smallValues is the number of values up to which a request is decoded without waiting for the budget.
	smallValues = 25_000
	// slowCall is how long a large call is handled before it makes room for the next one.
	slowCall = time.Minute
)

// errBusy is returned when the node has no room for another large request. It deliberately does not use the
// server.overloaded code, because clients do not retry on that.
var errBusy = errcode.Errorf(errcode.NotOwner, "node is busy with other large requests")

// Budget limits the resources used by large requests, which have more than [MaxRequest] bytes or smallValues values.
// A large body is first received into a temporary file, so a slow sender uses no memory, and a waiting call does not
// block its HTTP/2 connection.
// Budget is safe for concurrent use.
type Budget struct {
	dir  string
	disk *semaphore.Weighted
	// unary and streaming limit the large calls that are being decoded or handled. They are
	// separate because a streaming call, such as a folder comparison, can run for hours and must not block unary calls,
	// such as creating a sync.
	unary, streaming pool
	// slow takes over the calls that run for longer than slowCall, because their job is long, or their client or a
	// server has stalled. They still hold their request, but not the memory that decoding it took.
	slow pool
}

// pool limits the total size of requests. A call reserves bytes before values, so calls cannot deadlock.
type pool struct{ bytes, values *semaphore.Weighted }

// newPool returns a pool with room for n requests of the maximum size.
func newPool(n int64) pool {
	return pool{bytes: semaphore.NewWeighted(n * MaxListRequest), values: semaphore.NewWeighted(n * translate.MaxValues)}
}

// NewBudget returns a budget that creates its temporary files in dir.
func NewBudget(dir string) *Budget {
	return &Budget{dir: dir, disk: semaphore.NewWeighted(maxBuffered), unary: newPool(1), streaming: newPool(1), slow: newPool(2)}
}

// load reads a request body of at most MaxListRequest bytes and adds its size to held.
func (b *Budget) load(ctx context.Context, r io.Reader, held *reservation) (body []byte, err error) {
	defer func() {
		if failed, ok := errors.AsType[*fs.PathError](err); ok {
			err = errcode.Errorf(errcode.StoreUnavailable, "failed to buffer the request in the node's data folder: %v", failed.Err)
		}
	}()
	file, err := os.CreateTemp(b.dir, ".godwit-request-")
	if err != nil {
		return nil, err
	}
	var size int64
	defer func() {
		_ = file.Close() // the content is no longer needed
		b.disk.Release(size)
	}()
	// Encrypt the temporary file with a single-use key, because the request may contain credentials, which must never
	// be stored in plain text.
	block, err := aes.NewCipher([]byte(rand.Text())[:24])
	if err = errors.Join(err, os.Remove(file.Name())); err != nil {
		return nil, err
	}
	iv := make([]byte, aes.BlockSize)
	encrypted := cipher.StreamReader{S: cipher.NewCTR(block, iv), R: r}
	for err == nil {
		if !b.disk.TryAcquire(bufferStep) { // if partially received bodies waited here, they could deadlock
			return nil, errBusy
		}
		var n int64
		n, err = io.CopyN(file, encrypted, bufferStep)
		b.disk.Release(bufferStep - n)
		size += n
	}
	if errors.Is(err, io.EOF) {
		err = held.addBytes(ctx, size)
	}
	if err != nil {
		return nil, err
	}
	body = make([]byte, size)
	if _, err := file.ReadAt(body, 0); err != nil {
		return nil, err
	}
	cipher.NewCTR(block, iv).XORKeyStream(body, body)
	return body, nil
}

// moveIfSlow moves a call's reservation to the slow pool after slowCall, as soon as that has room. The caller must not
// use held until it has called stop.
func (b *Budget) moveIfSlow(ctx context.Context, held *reservation) (stop func()) {
	if held.bytes == 0 && held.values == 0 {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var mover sync.WaitGroup
	mover.Go(panics.Guard(ctx, func() {
		if retry.Sleep(ctx, slowCall) != nil {
			return
		}
		moved := reservation{pool: b.slow}
		if moved.addBytes(ctx, held.bytes) != nil || moved.addValues(ctx, held.values) != nil {
			moved.release()
			return
		}
		held.release()
		*held = moved
	}))
	return func() {
		cancel()
		mover.Wait()
	}
}

// reservation is the part of a pool that one call holds.
type reservation struct {
	pool          pool
	bytes, values int64
}

func (r *reservation) addBytes(ctx context.Context, size int64) error {
	if err := r.pool.bytes.Acquire(ctx, size); err != nil {
		return err
	}
	r.bytes = size
	return nil
}

func (r *reservation) addValues(ctx context.Context, count int64) error {
	if count <= smallValues {
		return nil
	}
	if err := r.pool.values.Acquire(ctx, count); err != nil {
		return err
	}
	r.values = count
	return nil
}

func (r *reservation) release() {
	r.collect()
	r.pool.values.Release(r.values)
	r.pool.bytes.Release(r.bytes)
}

// collect frees the garbage that a very large request left. Otherwise the heap would grow to twice the request's peak
// before the next collection.
func (r *reservation) collect() {
	if r.bytes > MaxListRequest/4 || r.values > translate.MaxValues/4 {
		debug.FreeOSMemory()
	}
}
