package watch

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/actors/internal/copying/fetch"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/backoff"
	"godwit/transfer/parts"
)

// maxPart is the size in bytes of the largest part that can be copied from another transfer, since parts are verified
// in memory.
const maxPart = 32 << 20

// readTimeout is how long to keep retrying the read of a stored part.
const readTimeout = 2 * time.Second

// body reads the stored bytes of another transfer.
type body struct {
	ctx    context.Context // canceled when the request ends
	source *source
	leader string
	// at and end are the current and final offsets in the content.
	at, end int64
	// content reads the result of the leading transfer, starting at offset. It is nil if the result is not open.
	content io.ReadCloser
	offset  int64
	// buffer holds a part, and ready is its unread remainder. hasBuffer is true while the transfer holds one of the
	// source's buffers.
	buffer, ready []byte
	hasBuffer     bool
}

// Read implements [io.Reader]. If the next bytes are not available yet, it returns fetch.ErrNotAvailable instead of
// blocking, so that the caller can free its buffers while it waits.
func (b *body) Read(p []byte) (int, error) {
	if b.at == b.end {
		return 0, io.EOF
	}
	if len(b.ready) == 0 && !b.next() {
		return 0, fetch.ErrNotAvailable
	}
	n := copy(p[:min(int64(len(p)), b.end-b.at)], b.ready)
	b.ready = b.ready[n:]
	b.at += int64(n)
	return n, nil
}

// Close implements [io.Closer].
func (b *body) Close() error {
	b.closeContent()
	b.release()
	return nil
}

// acquire waits a short time for a buffer. Waiting longer could deadlock, because the transfers
// that hold the buffers may be waiting for memory that this transfer holds.
func (b *body) acquire() bool {
	if !b.hasBuffer {
		select {
		case b.source.buffers <- struct{}{}:
			b.hasBuffer = true
		case <-time.After(maxPollInterval):
		case <-b.ctx.Done():
		}
	}
	return b.hasBuffer
}

func (b *body) release() {
	if b.hasBuffer {
		b.buffer = nil
		b.ready = nil
		b.hasBuffer = false
		<-b.source.buffers
	}
}

// next reads the part that contains the next byte, and returns false if that part is currently unavailable. It retries
// on failure, because while the result is being published it briefly exists at neither its temporary nor its final
// location.
func (b *body) next() bool {
	for began, attempt := time.Now(), 1; b.ctx.Err() == nil; attempt++ {
		v := b.source.leaderState.Load()
		if v == nil || v.Spec.ID != b.leader {
			break
		}
		part, ok := v.part(b.at)
		if !ok || !b.acquire() {
			break
		}
		if b.read(v, part) {
			return true
		}
		_ = retry.Sleep(b.ctx, backoff.Delay(minPollInterval, maxPollInterval, attempt))
		if time.Since(began) > readTimeout || !b.source.readLeader(b.ctx, b.leader) {
			b.source.dropLeader(b.leader)
		}
	}
	b.release()
	return false
}

// read reads a part and verifies its checksum, because the result may have been modified after publishing.
func (b *body) read(v *leaderState, part parts.Part) bool {
	if b.content == nil || b.offset != part.Offset {
		b.closeContent()
		content, err := b.open(v, part)
		if err != nil {
			return false
		}
		b.content = content
		b.offset = part.Offset
	}
	if int64(cap(b.buffer)) < part.Size {
		b.buffer = make([]byte, part.Size)
	}
	b.buffer = b.buffer[:part.Size]
	_, err := io.ReadFull(b.content, b.buffer)
	b.offset += part.Size
	right := err == nil && crc64nvme.Checksum(b.buffer) == part.CRC64
	if !right || !v.completed() { // a reader of unpublished data covers only this part
		b.closeContent()
	}
	if !right {
		return false
	}
	b.ready = b.buffer[b.at-part.Offset:]
	return true
}

func (b *body) closeContent() {
	if b.content != nil {
		_ = b.content.Close()
		b.content = nil
	}
}

// open opens the leading transfer's complete or partial result at a part boundary.
func (b *body) open(v *leaderState, part parts.Part) (io.ReadCloser, error) {
	if v.completed() {
		req := backend.At(v.Spec.Destination.URL()).Request()
		req.Offset = part.Offset
		resp, err := v.store.Open(b.ctx, req)
		if err != nil {
			return nil, err
		}
		return resp.Body, nil
	}
	content, err := v.store.ReadBack(b.ctx, backend.Upload(v.Gen.Upload), part.Offset+part.Size)
	if err != nil {
		return nil, err
	}
	if err := backend.Skip(content, part.Offset); err != nil {
		return nil, errors.Join(err, content.Close())
	}
	return content, nil
}
