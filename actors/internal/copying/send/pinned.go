package send

import (
	"context"
	"io"
	"sync/atomic"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// PinOf returns a pin that identifies the version described by info.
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
	// Growing allows the file to have grown since its version was recorded. Only the recorded size is read.
	Growing bool
	// What describes the content in error messages, for example "the source".
	What string
	// lost is set to an error once the content is found to have changed.
	lost atomic.Pointer[errcode.Error]
	// mode holds the file's permissions once it has been opened.
	mode atomic.Uint32
}

// OpenRange implements [Source]. It fails with source.changed if the content is missing or changed, and with
// store.invalid if Store is nil.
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
	unchanged := now.ETag == p.Pin.ETag && now.Size == p.Pin.Size && now.Modified.Equal(p.Pin.Modified)
	if !grown && !unchanged {
		_ = resp.Body.Close()
		return nil, p.changed()
	}
	p.mode.Store(resp.File.Metadata.ModeOrZero())
	return pinnedRange{ReadCloser: resp.Body, source: p}, nil
}

// pinnedRange is a reader that marks its source as lost if the content changes during the read.
type pinnedRange struct {
	io.ReadCloser
	source *Pinned
}

func (r pinnedRange) Read(p []byte) (int, error) {
	// A concurrent checksum read may have found that the file changed. Stop now, before the server receives a file that
	// cannot be verified.
	if lost := r.source.Lost(); lost != nil {
		return 0, lost
	}
	n, err := r.ReadCloser.Read(p)
	if err == nil || err == io.EOF { //nolint:errorlint // a wrapped EOF is a broken connection
		return n, err
	}
	return n, r.source.failed(err)
}

// failed converts a store error, marking the content as lost if it is missing or changed.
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

// Lost returns the reason why the content can no longer be sent, or nil if it still can.
func (p *Pinned) Lost() *errcode.Error { return p.lost.Load() }
