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

	"golang.org/x/sync/semaphore"

	"godwit/transfer/errcode"
)

const (
	maxBuffered = 1 << 30 // total bytes of the request bodies that a node keeps on disk
	bufferStep  = 1 << 20 // bytes of maxBuffered that a body reserves at a time
)

// errBusy is returned when the node has no room for another large request. It deliberately does not use the
// server.overloaded code, because released clients do not retry on that.
var errBusy = errcode.Errorf(errcode.NotOwner, "node is busy with other large requests")

// Budget limits the resources used by request bodies larger than [MaxRequest]. A body is first received into a
// temporary file, so a slow sender uses no memory, and a waiting call does not block its HTTP/2 connection.
// Budget is safe for concurrent use.
type Budget struct {
	dir  string
	disk *semaphore.Weighted
	// unary and streaming limit the total body size of the large calls that are being parsed or handled. They are
	// separate because a streaming call, such as a folder comparison, can run for hours and must not block unary calls,
	// such as creating a sync.
	unary, streaming *semaphore.Weighted
}

// NewBudget returns a budget that creates its temporary files in dir.
func NewBudget(dir string) *Budget {
	return &Budget{
		dir:       dir,
		disk:      semaphore.NewWeighted(maxBuffered),
		unary:     semaphore.NewWeighted(MaxListRequest),
		streaming: semaphore.NewWeighted(MaxListRequest),
	}
}

// load reads a request body of at most MaxListRequest bytes and reserves its size in the memory semaphore. On success,
// the caller must call memory.Release with the length of the body.
func (b *Budget) load(ctx context.Context, r io.Reader, memory *semaphore.Weighted) (body []byte, err error) {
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
		err = memory.Acquire(ctx, size)
	}
	if err != nil {
		return nil, err
	}
	collectBefore(size)
	body = make([]byte, size)
	if _, err := file.ReadAt(body, 0); err != nil {
		memory.Release(size)
		return nil, err
	}
	cipher.NewCTR(block, iv).XORKeyStream(body, body)
	return body, nil
}

// collectBefore frees garbage before a very large request is parsed or handled. Both steps make several copies
// of the request at once, which would overshoot GOMEMLIMIT if the heap were already near it.
func collectBefore(size int64) {
	if size > MaxListRequest/4 {
		debug.FreeOSMemory()
	}
}
