// Package spool stores uploaded content that has no source URL, and pins the source versions of a new transfer so
// that every attempt on every node sends the same bytes.
package spool

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Spool stores content for uploads, and checks the sources of new transfers. It is safe for
// concurrent use.
type Spool struct {
	Stores ends.Stores
	// Folder is the URL of the spool folder, with a trailing slash, or "" if this node has none.
	Folder string
	// Tag is appended to the names of partial files, so that other processes can tell who is writing them.
	Tag string
	// Find returns an existing transfer.
	Find func(ctx context.Context, id string) (*record.View, error)
	// DropTimeout is the timeout for removing incomplete content.
	DropTimeout time.Duration
	Logger      *slog.Logger

	// pipes maps each URL registered by [Spool.AddPipe] to its *pipe.
	pipes sync.Map
}

// Keep stores content for an upload under a random name in ctx's namespace, and returns its URL and size in bytes. A
// transfer that uses the content as its spooled source removes it when the transfer completes or is canceled or
// deleted. Keep fails with field.unsupported if this node has no spool folder, and with net.reset if reading r fails.
// It also returns any store error.
func (s *Spool) Keep(ctx context.Context, r io.Reader) (url string, size int64, err error) {
	url, e := s.NewURL(ctx)
	if e != nil {
		return "", 0, e
	}
	store := s.Stores.For(ctx).At(url)
	info, err := s.write(ctx, store, url, record.NewNonce()+record.NewNonce()+s.Tag, r)
	if err != nil {
		return "", 0, spoolError(err)
	}
	return url, info.Size, nil
}

// NewURL returns an unused URL for content in the namespace of ctx. It fails with field.unsupported if this
// node has no spool folder.
func (s *Spool) NewURL(ctx context.Context) (string, *errcode.Error) {
	if _, e := s.store(ctx); e != nil {
		return "", e
	}
	return s.Folder + caller.Qualify(ctx, newName()), nil
}

func newName() string { return strings.ToLower(ulid.Make().String()) }

// store returns the store of the spool folder.
func (s *Spool) store(ctx context.Context) (backend.PartWriter, *errcode.Error) {
	store := s.Stores.For(ctx).At(s.Folder)
	if s.Folder == "" || store == nil {
		return nil, &errcode.Error{
			Code:    errcode.Field,
			Op:      "spool",
			Message: "this node has no spool folder for uploaded content; pass the URL of a source instead",
		}
	}
	return store, nil
}

// write stores the content of r at url. Errors from r are returned unchanged.
func (s *Spool) write(ctx context.Context, store backend.PartWriter, url, token string, r io.Reader) (backend.Info, error) {
	upload := backend.Multipart{
		Store:   store,
		At:      backend.At(url),
		Options: backend.CompleteOptions{Token: token, Size: backend.UnknownSize},
		Abort:   func(ctx context.Context, up backend.Upload) { s.dropSpooled(ctx, store, url, up) },
	}
	return upload.PublishFrom(ctx, r)
}

// dropSpooled cleans up after a failed write to the spool folder. It aborts the upload and also removes the finished
// object, in case the write succeeded and only its response was lost.
func (s *Spool) dropSpooled(ctx context.Context, store backend.PartWriter, url string, up backend.Upload) {
	ctx, cancel := context.WithTimeout(ctx, s.DropTimeout)
	defer cancel()
	err := store.Abort(ctx, up)
	if err == nil {
		err = store.Remove(ctx, backend.At(url))
	}
	if err != nil {
		s.Logger.WarnContext(ctx, "failed to remove spooled content", slog.String("name", up.Name), slog.Any("error", err))
	}
}

func spoolError(err error) *errcode.Error {
	var e errcode.Error
	if storage.KindOf(err) == "" {
		e = *backend.AsError(err)
		if e.Code == errcode.Internal || e.Code == errcode.StoreUnavailable {
			e = errcode.Error{Code: errcode.Reset, Message: "received incomplete content", Err: err}
		}
	} else {
		e = *backend.StoreError(err)
	}
	e.Op = "spool"
	return &e
}
