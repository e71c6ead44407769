package actorstest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
)

// OpenPart implements [backend.PartWriter].
func (o *Objects) OpenPart(_ context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, ok := o.uploads[up.ID]; !ok {
		return nil, fail("open part", up.Name, backend.ErrNoUpload)
	}
	return &writer{objects: o, up: up, number: number, offset: offset, size: size}, nil
}

// ContinuePart implements [backend.PartWriter].
func (o *Objects) ContinuePart(_ context.Context, up backend.Upload, beginning backend.Part, size int64) (backend.PartSink, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	u, ok := o.uploads[up.ID]
	switch {
	case o.limits.Buffered:
		return nil, fail("continue part", up.Name, storage.ErrUnsupported)
	case !ok:
		return nil, fail("continue part", up.Name, backend.ErrNoUpload)
	case u.parts[beginning.Number].Part != beginning:
		return nil, fail("continue part", up.Name, backend.ErrPartLost)
	}
	data := slices.Clone(u.parts[beginning.Number].data)
	return &writer{objects: o, up: up, number: beginning.Number, offset: beginning.Offset, size: size, data: data}, nil
}

// growSize is the maximum size of a writer's initial allocation.
const growSize = 4 * readSize

// writer receives the bytes of one part.
type writer struct {
	objects      *Objects
	up           backend.Upload
	number       int
	offset, size int64
	data         []byte
}

func (w *writer) ReadFrom(r io.Reader) (int64, error) {
	before := len(w.data)
	for w.Len() < w.size {
		left := w.size - w.Len()
		if len(w.data) == cap(w.data) {
			w.data = slices.Grow(w.data, int(min(left, max(growSize, w.Len()))))
		}
		room := w.data[len(w.data):cap(w.data)]
		n, err := r.Read(room[:min(int64(len(room)), readSize, left)])
		w.data = w.data[:len(w.data)+n]
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return int64(len(w.data) - before), err
		}
	}
	return int64(len(w.data) - before), nil
}

// Flush makes the data written so far readable even though the part is not committed yet, as a local file would. It
// does nothing if the store buffers whole parts.
func (w *writer) Flush() error {
	w.objects.mu.Lock()
	defer w.objects.mu.Unlock()
	if u, ok := w.objects.uploads[w.up.ID]; ok && !w.objects.limits.Buffered {
		u.flushed[w.offset] = slices.Clone(w.data)
	}
	return nil
}

func (w *writer) Len() int64 { return int64(len(w.data)) }

func (w *writer) Bytes() []byte {
	if !w.objects.limits.Buffered {
		return nil
	}
	return w.data
}

func (w *writer) Commit(ctx context.Context) (backend.Part, error) {
	if ctx.Err() != nil {
		return backend.Part{}, fail("commit part", w.up.Name, storage.ErrUnavailable)
	}
	w.objects.mu.Lock()
	defer w.objects.mu.Unlock()
	u, ok := w.objects.uploads[w.up.ID]
	if !ok {
		return backend.Part{}, fail("commit part", w.up.Name, backend.ErrNoUpload)
	}
	if w.Len() == w.size {
		w.objects.commits++
	}
	sum := crc64nvme.Checksum(w.data)
	p := backend.Part{Number: w.number, Offset: w.offset, Size: w.Len(), ETag: fmt.Sprintf("%x", sum), CRC64: sum}
	u.parts[w.number] = part{Part: p, data: w.data}
	return p, nil
}

func (w *writer) Discard() {}
