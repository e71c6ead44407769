package send

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"sync/atomic"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// PinOf returns the version of stored content.
func PinOf(info backend.ObjectInfo) request.Pin {
	pin := request.Pin{ETag: info.ETag, Size: info.Size, Modified: info.ModTime.UTC()}
	if original := info.Metadata.ModTime; !original.Equal(pin.Modified) {
		pin.Original = original.UTC()
	}
	return pin
}

// Pinned reads stored content, and fails if it has changed since its version was recorded.
type Pinned struct {
	// Store is nil if this node has no store for the content.
	Store backend.ObjectStore
	Name  string
	Pin   request.Pin
	// Growing accepts a file that was appended to. Only the recorded size is read.
	Growing bool
	// What names the content in error messages, for example "the source".
	What string
	// StoreError converts an error of the store.
	StoreError func(error) *errcode.Error
	// lost is the error after the content was found changed, or nil.
	lost atomic.Pointer[errcode.Error]
	// mode has the permissions once the content was opened.
	mode atomic.Uint32
}

// Open reads the content from offset to its end. It fails with source.changed if the content is
// missing or has changed, with store.invalid without a store, and otherwise with the result of
// StoreError.
func (p *Pinned) Open(ctx context.Context, offset int64) (io.ReadCloser, error) {
	if p.Store == nil {
		return nil, &errcode.Error{Code: errcode.StoreInvalid, Op: "read source", Message: "this node has no store for " + p.What}
	}
	body, info, err := p.Store.Open(ctx, p.Name, offset)
	switch kind := storage.KindOf(err); {
	case kind == storage.ErrNotFound:
		return nil, p.markLost("is gone")
	case kind == storage.ErrInvalid && offset > 0:
		return nil, p.changed()
	case err != nil:
		return nil, p.StoreError(err)
	}
	now := PinOf(info)
	grown := p.Growing && now.Size >= p.Pin.Size && backend.SameFile(now.ETag, p.Pin.ETag)
	if !grown && (now.ETag != p.Pin.ETag || now.Size != p.Pin.Size || !now.Modified.Equal(p.Pin.Modified)) {
		_ = body.Close()
		return nil, p.changed()
	}
	p.mode.Store(info.Metadata.Mode)
	return body, nil
}

// OpenRange implements [Source].
func (p *Pinned) OpenRange(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
	body, err := p.Open(ctx, offset)
	if err != nil {
		return nil, err
	}
	return &pinnedRange{ReadCloser: body, source: p, left: length}, nil
}

// pinnedRange reads the next left bytes of stored content.
type pinnedRange struct {
	io.ReadCloser
	source *Pinned
	left   int64
}

func (r *pinnedRange) Read(p []byte) (int, error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	n, err := r.ReadCloser.Read(p[:min(int64(len(p)), r.left)])
	if int64(n) == r.left {
		if e := r.source.check(r.ReadCloser); e != nil {
			return 0, e
		}
	}
	r.left -= int64(n)
	switch {
	case err == nil || n > 0 && errors.Is(err, io.EOF):
		return n, nil
	case errors.Is(err, io.EOF):
		return n, r.source.changed()
	}
	return n, r.source.StoreError(err)
}

// check fails if a body from Open is a file that was modified after it was opened. An S3 object
// cannot change while it is read, and a file that was renamed or removed still has its content.
func (p *Pinned) check(body io.Reader) *errcode.Error {
	file, ok := body.(fs.File)
	if !ok {
		return nil
	}
	info, err := file.Stat()
	switch {
	case err != nil:
		return p.StoreError(err)
	case p.Growing && info.Size() >= p.Pin.Size:
	case info.Size() != p.Pin.Size || !info.ModTime().Equal(p.Pin.Modified):
		return p.changed()
	}
	return nil
}

// changed records that the content has changed, and returns the error for it.
func (p *Pinned) changed() *errcode.Error {
	return p.markLost("has changed since the transfer was created")
}

func (p *Pinned) markLost(why string) *errcode.Error {
	e := &errcode.Error{Code: errcode.SourceChanged, Op: "read source", Message: p.What + " " + why}
	p.lost.Store(e)
	return e
}

// Lost returns why the content cannot be sent any more, nil if it can.
func (p *Pinned) Lost() *errcode.Error { return p.lost.Load() }
