package send

import (
	"context"
	"io"
	"sync/atomic"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// PinOf returns the version of stored content.
func PinOf(info backend.Info) request.Pin {
	pin := request.Pin{ETag: info.ETag, Size: info.Size, Modified: info.ModTime.UTC()}
	if original := info.Metadata.ModTime; !original.Equal(pin.Modified) {
		pin.Original = original.UTC()
	}
	return pin
}

// Pinned reads stored content, and fails if it has changed since its version was recorded.
type Pinned struct {
	// Store is nil if this node has no store for the content.
	Store backend.Opener
	URL   string
	Pin   request.Pin
	// Growing accepts a file that was appended to. Only the recorded size is read.
	Growing bool
	// What names the content in error messages, for example "the source".
	What string
	// lost is the error after the content was found changed, or nil.
	lost atomic.Pointer[errcode.Error]
	// mode has the permissions once the content was opened.
	mode atomic.Uint32
}

// OpenRange implements [Source]. It fails with source.changed if the content is missing or has
// changed, and with store.invalid without a store.
func (p *Pinned) OpenRange(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
	if p.Store == nil {
		return nil, &errcode.Error{
			Code:    errcode.StoreInvalid,
			Reason:  errcode.AtSource,
			Message: "this node has no storage backend for " + p.What,
		}
	}
	req := backend.At(p.URL).Request()
	req.Offset = offset
	req.Length = length
	req.Growing = p.Growing
	resp, err := p.Store.Open(ctx, req)
	if err != nil {
		return nil, p.failed(err)
	}
	now := PinOf(resp.File)
	grown := p.Growing && now.Size >= p.Pin.Size && backend.SameFile(now.ETag, p.Pin.ETag)
	if !grown && (now.ETag != p.Pin.ETag || now.Size != p.Pin.Size || !now.Modified.Equal(p.Pin.Modified)) {
		_ = resp.Body.Close()
		return nil, p.changed()
	}
	p.mode.Store(resp.File.Metadata.ModeOrZero())
	return pinnedRange{ReadCloser: resp.Body, source: p}, nil
}

// pinnedRange notes in its source if the content changes while it is read.
type pinnedRange struct {
	io.ReadCloser
	source *Pinned
}

func (r pinnedRange) Read(p []byte) (int, error) {
	// A read for a checksum found another version. Stop before the server has a file that cannot be confirmed.
	if lost := r.source.Lost(); lost != nil {
		return 0, lost
	}
	n, err := r.ReadCloser.Read(p)
	if err == nil || err == io.EOF { //nolint:errorlint // a wrapped EOF is a broken connection
		return n, err
	}
	return n, r.source.failed(err)
}

// failed returns the error for a failure of the store.
func (p *Pinned) failed(err error) *errcode.Error {
	e := backend.AsError(err)
	switch e.Code {
	case errcode.SourceMissing:
		return p.markLost("no longer exists")
	case errcode.SourceChanged:
		return p.changed()
	}
	return e
}

// changed records that the content has changed, and returns the error for it.
func (p *Pinned) changed() *errcode.Error {
	return p.markLost("changed since the transfer was created")
}

func (p *Pinned) markLost(why string) *errcode.Error {
	e := &errcode.Error{Code: errcode.SourceChanged, Reason: errcode.AtSource, Message: p.What + " " + why}
	p.lost.Store(e)
	return e
}

// Lost returns why the content cannot be sent any more, nil if it can.
func (p *Pinned) Lost() *errcode.Error { return p.lost.Load() }
