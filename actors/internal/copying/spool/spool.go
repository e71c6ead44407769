// Package spool stores content that has no other place, and records the versions of a new
// transfer's sources, so that every attempt on every node sends the same bytes.
package spool

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

// Spool stores content for uploads, and checks the sources of new transfers. It is safe for
// concurrent use.
type Spool struct {
	Stores ends.Stores
	// Folder is the URL of the folder for spooled content, with a slash at its end; "" if this
	// node stores none.
	Folder string
	// Find returns an existing transfer.
	Find func(ctx context.Context, id string) (*record.Snapshot, error)
	// DropTimeout is the timeout for removing incomplete content.
	DropTimeout time.Duration
	Logger      *slog.Logger
}

// Keep stores content for an upload under a random name in the namespace of ctx, and returns its
// URL and its length in bytes. A transfer that has the content as a spooled source removes it when
// the transfer completes, is canceled, or is deleted. Keep fails with field.unsupported if this
// node has no spool folder, with net.reset if r fails, and with errors of the store.
func (s *Spool) Keep(ctx context.Context, r io.Reader) (url string, size int64, err error) {
	folder := s.Folder
	store := s.Stores.For(ctx).At(folder)
	if folder == "" || store == nil {
		return "", 0, &errcode.Error{
			Code:    errcode.Field,
			Op:      "spool",
			Message: "this node has no spool folder for uploaded content; pass the URL of a source instead",
		}
	}
	url = folder + caller.Qualify(ctx, strings.ToLower(ulid.Make().String()))
	info, err := s.write(ctx, store, url, record.NewNonce()+record.NewNonce(), r)
	if err != nil {
		return "", 0, spoolError(err)
	}
	return url, info.Size, nil
}

// write stores the content of r at a URL. Errors of r are returned as they are.
func (s *Spool) write(ctx context.Context, store backend.PartWriter, url, token string, r io.Reader) (info backend.Info, err error) {
	up, err := store.Begin(ctx, backend.At(url), backend.BeginOptions{Token: token, Size: backend.UnknownSize})
	if err != nil {
		return info, err
	}
	opts := backend.CompleteOptions{Token: token}
	parts, err := spoolParts(ctx, store, up, r, &opts)
	if err == nil {
		info, err = store.Complete(ctx, up, parts, opts)
	}
	if err != nil {
		s.dropSpooled(ctx, store, url, up)
	}
	info.Size = opts.Size
	return info, err
}

// spoolParts stores the content of r in parts and computes its size and checksum.
func spoolParts(ctx context.Context, store backend.PartWriter, up backend.Upload, r io.Reader, sum *backend.CompleteOptions) ([]backend.Part, error) {
	plan, planErr := parts.MakePlan(content.UnknownSize, 0, ends.Traits(store).Limits)
	if planErr != nil {
		return nil, planErr
	}
	var parts []backend.Part
	for n := 1; ; n++ {
		offset, size := plan.Part(n)
		part, err := spoolPart(ctx, store, up, r, n, offset, size)
		if err != nil {
			return nil, err
		}
		if part.Size > 0 {
			parts = append(parts, part)
			sum.CRC64 = backend.CombineCRC64(sum.CRC64, part.CRC64, part.Size)
			sum.Size += part.Size
		}
		if part.Size < size {
			return parts, nil
		}
		if n == store.Limits().MaxParts {
			return nil, errcode.Errorf(errcode.TooManyParts, "the store accepts at most %d bytes", sum.Size)
		}
	}
}

// spoolPart stores one part, unless it is empty.
func spoolPart(ctx context.Context, store backend.PartWriter, up backend.Upload, r io.Reader, n int, offset, size int64) (backend.Part, error) {
	w, err := store.OpenPart(ctx, up, n, offset, size)
	if err != nil {
		return backend.Part{}, err
	}
	defer w.Discard()
	if _, err := w.ReadFrom(r); err != nil || w.Len() == 0 {
		return backend.Part{}, err
	}
	return w.Commit(ctx)
}

// dropSpooled removes incomplete content, even if it was published and the response was lost. The
// caller waits for it.
func (s *Spool) dropSpooled(ctx context.Context, store backend.PartWriter, url string, up backend.Upload) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.DropTimeout)
	defer cancel()
	err := store.Abort(ctx, up)
	if err == nil {
		err = store.Remove(ctx, backend.At(url))
	}
	if err != nil {
		s.Logger.WarnContext(ctx, "spooled content is left behind", slog.String("name", up.Name), slog.Any("error", err))
	}
}

func spoolError(err error) *errcode.Error {
	var e errcode.Error
	if storage.KindOf(err) == "" {
		e = *backend.AsError(err)
		if e.Code == errcode.Internal || e.Code == errcode.StoreUnavailable {
			e = errcode.Error{Code: errcode.Reset, Message: "the content arrived incomplete", Err: err}
		}
	} else {
		e = *backend.StoreError(err)
	}
	e.Op = "spool"
	return &e
}
