package actorstest

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

// Objects is an in-memory object store. It is safe for concurrent use.
type Objects struct {
	limits backend.Limits

	mu        sync.Mutex
	serial    int
	uploads   map[string]*objectUpload // by id
	published map[string]object        // by name
	commits   int
}

type objectUpload struct {
	name, token string
	parts       map[int]part
	// flushed holds data that was written but not committed as a part, keyed by offset.
	flushed map[int64][]byte
}

type part struct {
	backend.Part
	data []byte
}

type object struct {
	info backend.Info
	data []byte
}

var _ backend.PartWriter = (*Objects)(nil)

// NewObjects returns an empty store with the given part limits.
func NewObjects(limits backend.Limits) *Objects {
	return &Objects{limits: limits, uploads: map[string]*objectUpload{}, published: map[string]object{}}
}

// Result returns the content of the named published object, or nil if it does not exist.
func (o *Objects) Result(name string) []byte {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.published[name].data
}

// Publish stores an object directly, without going through a transfer.
func (o *Objects) Publish(name string, data []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	info := backend.Info{
		Size:    int64(len(data)),
		ModTime: now,
		Changed: now,
		ETag:    fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)),
	}
	o.published[name] = object{info: info, data: data}
}

// Published returns the object names that begin with prefix.
func (o *Objects) Published(prefix string) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	names := slices.Sorted(maps.Keys(o.published))
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, prefix) })
}

// Unpublish deletes a published object.
func (o *Objects) Unpublish(name string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.published, name)
}

// Uploads returns the IDs of the unfinished uploads.
func (o *Objects) Uploads() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.uploads))
}

// Damage simulates silent data corruption. In every unfinished object, it changes the first byte of the part with the
// given number, but leaves the part's recorded checksum as it was.
func (o *Objects) Damage(number int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, u := range o.uploads {
		u.parts[number].data[0]++
	}
}

// Commits returns the number of complete parts stored so far. A part that is stored twice counts twice.
func (o *Objects) Commits() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.commits
}

// Limits implements [backend.PartWriter].
func (o *Objects) Limits() backend.Limits { return o.limits }

// Site implements [backend.PartWriter].
func (o *Objects) Site() string { return "" }

// Stat implements [backend.PartWriter].
func (o *Objects) Stat(_ context.Context, at backend.Location) (backend.Info, error) {
	name := at.Name()
	o.mu.Lock()
	defer o.mu.Unlock()
	obj, ok := o.published[name]
	if !ok {
		return backend.Info{}, backend.ReadError(fail("stat", name, storage.ErrNotFound))
	}
	info := obj.info
	info.Validator = backend.ValidatorOf(info)
	return info, nil
}

// Begin implements [backend.PartWriter]. If the store's limits have Fenced set, each upload gets a unique ID. Otherwise
// the ID is the caller's token, so two unfinished uploads cannot use the same token.
func (o *Objects) Begin(_ context.Context, at backend.Location, opts backend.BeginOptions) (backend.Upload, error) {
	name := at.Name()
	o.mu.Lock()
	defer o.mu.Unlock()
	if opts.Retry {
		maps.DeleteFunc(o.uploads, func(_ string, u *objectUpload) bool { return u.token == opts.Token })
	}
	id := opts.Token
	if o.limits.Fenced {
		o.serial++
		id = fmt.Sprintf("%s#%d", opts.Token, o.serial)
	}
	if _, ok := o.uploads[id]; ok {
		return backend.Upload{}, fail("begin", name, storage.ErrInvalid)
	}
	o.uploads[id] = &objectUpload{name: name, token: opts.Token, parts: map[int]part{}, flushed: map[int64][]byte{}}
	return backend.Upload{Name: name, ID: id}, nil
}

// ListParts implements [backend.PartWriter].
func (o *Objects) ListParts(_ context.Context, up backend.Upload) ([]backend.Part, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	u, ok := o.uploads[up.ID]
	if !ok {
		return nil, fail("list parts", up.Name, backend.ErrNoUpload)
	}
	var out []backend.Part
	for _, n := range slices.Sorted(maps.Keys(u.parts)) {
		out = append(out, u.parts[n].Part)
	}
	return out, nil
}

// Sync implements [backend.PartWriter].
func (o *Objects) Sync(context.Context, backend.Upload) error { return nil }

// ReadBack implements [backend.PartWriter].
func (o *Objects) ReadBack(_ context.Context, up backend.Upload, size int64) (io.ReadCloser, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	u, ok := o.uploads[up.ID]
	switch {
	case o.limits.Buffered:
		return nil, fail("read back", up.Name, storage.ErrUnsupported)
	case !ok:
		return nil, fail("read back", up.Name, backend.ErrNoUpload)
	}
	return struct {
		*io.SectionReader
		io.Closer
	}{io.NewSectionReader(sparse{o, u}, 0, size), io.NopCloser(nil)}, nil
}

// sparse reads an unfinished upload like a sparse file: ranges that were not stored read as zeros.
type sparse struct {
	objects *Objects
	*objectUpload
}

// ReadAt implements [io.ReaderAt].
func (s sparse) ReadAt(p []byte, offset int64) (int, error) {
	s.objects.mu.Lock()
	defer s.objects.mu.Unlock()
	clear(p)
	for from, data := range s.flushed {
		copyOverlap(p, offset, data, from)
	}
	for _, part := range s.parts {
		copyOverlap(p, offset, part.data, part.Offset)
	}
	return len(p), nil
}

// copyOverlap copies the bytes that data and p have in common into p. Both are ranges of the same file: data starts at
// position from, and p at position offset.
func copyOverlap(p []byte, offset int64, data []byte, from int64) {
	if skip := offset - from; skip >= int64(len(data)) || -skip >= int64(len(p)) {
		return
	} else if skip > 0 {
		copy(p, data[skip:])
	} else {
		copy(p[-skip:], data)
	}
}

// join returns the content up to the first gap.
func (u *objectUpload) join() []byte {
	var pieces [][]byte
	for n := 1; ; n++ {
		p, ok := u.parts[n]
		if !ok {
			return slices.Concat(pieces...)
		}
		pieces = append(pieces, p.data)
	}
}

// Complete implements [backend.PartWriter].
func (o *Objects) Complete(_ context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (backend.Info, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	there, exists := o.published[up.Name]
	if exists && there.info.Token == opts.Token {
		return there.info, nil
	}
	u, ok := o.uploads[up.ID]
	switch {
	case !ok:
		return backend.Info{}, fail("complete", up.Name, backend.ErrNoUpload)
	case exists && !opts.Replace:
		return backend.Info{}, fail("complete", up.Name, storage.ErrExists)
	}
	for _, p := range parts {
		if opts.Check && crc64nvme.Checksum(u.parts[p.Number].data) != p.CRC64 {
			delete(u.parts, p.Number)
		}
		if u.parts[p.Number].Part != p {
			return backend.Info{}, fail("complete", up.Name, backend.ErrPartLost)
		}
	}
	data := u.join()
	if int64(len(data)) != opts.Size || crc64nvme.Checksum(data) != opts.CRC64 {
		return backend.Info{}, fail("complete", up.Name, storage.ErrCorrupt)
	}
	now := time.Now()
	info := backend.Info{
		Size:     opts.Size,
		ModTime:  now,
		Changed:  now,
		Token:    opts.Token,
		CRC64:    opts.CRC64,
		HasCRC64: true,
	}
	o.published[up.Name] = object{info: info, data: data}
	delete(o.uploads, up.ID)
	return info, nil
}

// Put implements [backend.PartWriter].
func (o *Objects) Put(_ context.Context, at backend.Location, content []byte, opts backend.CompleteOptions) (backend.Info, error) {
	name := at.Name()
	o.mu.Lock()
	defer o.mu.Unlock()
	there, exists := o.published[name]
	switch {
	case exists && there.info.Token == opts.Token:
		return there.info, nil
	case content == nil:
		return backend.Info{}, fail("put", name, backend.ErrNoUpload)
	case exists && !opts.Replace:
		return backend.Info{}, fail("put", name, storage.ErrExists)
	case int64(len(content)) != opts.Size || crc64nvme.Checksum(content) != opts.CRC64:
		return backend.Info{}, fail("put", name, storage.ErrCorrupt)
	}
	now := time.Now()
	info := backend.Info{
		Size:     opts.Size,
		ModTime:  now,
		Changed:  now,
		Token:    opts.Token,
		CRC64:    opts.CRC64,
		HasCRC64: true,
	}
	o.published[name] = object{info: info, data: slices.Clone(content)}
	return info, nil
}

// Abort implements [backend.PartWriter].
func (o *Objects) Abort(_ context.Context, up backend.Upload) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.uploads, up.ID)
	return nil
}

// Remove implements [backend.PartWriter].
func (o *Objects) Remove(_ context.Context, at backend.Location) error {
	name := at.Name()
	o.Unpublish(name)
	return nil
}

// Open implements [backend.Backend].
func (o *Objects) Open(_ context.Context, req backend.Request) (*backend.Response, error) {
	name := place.NameInStore(req.URL)
	o.mu.Lock()
	defer o.mu.Unlock()
	obj, ok := o.published[name]
	if !ok {
		return nil, backend.ReadError(fail("open", name, storage.ErrNotFound))
	}
	if req.Offset > obj.info.Size {
		return nil, backend.ReadError(backend.BeyondEnd(name))
	}
	return backend.StoredResponse(req, obj.info, io.NopCloser(bytes.NewReader(obj.data[req.Offset:])))
}

func fail(op, name string, kind storage.Kind) error {
	return backend.StoreError(&storage.Error{Op: op, Name: name, Kind: kind})
}
