package filecopy

import (
	"context"
	"errors"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// cleanUpTimeout is the timeout for cleaning up after [CheckWritable].
const cleanUpTimeout = 30 * time.Second

// CheckWritable returns an error if a file cannot be written to the target. Call it before opening a source that can be
// downloaded only once. It starts a write and aborts it, so it needs no read or list permission. It publishes nothing
// and does not check whether the name is taken. The target's size may be unknown.
func CheckWritable(ctx context.Context, to Target) error {
	switch b := to.Backend.(type) {
	case backend.PartWriter:
		return checkStore(ctx, b, to)
	case backend.StreamWriter:
		return checkServer(ctx, b, to)
	}
	return nil
}

func checkStore(ctx context.Context, store backend.PartWriter, to Target) error {
	up, err := store.Begin(ctx, to.At, backend.BeginOptions{
		Token:   to.Token,
		Size:    to.Size,
		Retry:   to.At.Scheme().IsLocal(), // removes the file of an interrupted check
		Replace: to.Replace,
		Header:  to.Header,
	})
	server, hasConditions := store.(backend.ConditionChecker)
	switch {
	case errors.Is(err, storage.ErrUnsupported) && hasConditions && !to.Replace:
		return server.CheckConditions(ctx, to.At)
	case errors.Is(err, storage.ErrUnsupported), errors.Is(err, storage.ErrExists): // some stores accept only whole files
		return nil
	case err != nil:
		return err
	}
	ctx, cancel := hostgate.ForCleanup(ctx, cleanUpTimeout)
	defer cancel()
	_ = store.Abort(ctx, up) // the user may lack permission to abort
	return nil
}

// checkServer writes and removes an empty temporary file. For in-place writes, it only opens a session.
func checkServer(ctx context.Context, server backend.StreamWriter, to Target) error {
	to.Token += "c" // some servers never open a name twice
	to.Replace = true
	u, err := to.upload()
	if err != nil {
		return err
	}
	if to.InPlace {
		if _, failure := server.OpenSession(ctx, u); failure != nil {
			return failure.Err
		}
		return nil
	}
	temporary := to
	temporary.At.Place = place.Of(u.Session.URL)
	temporary.InPlace = true
	temporary.Metadata = content.Metadata{}
	_, err = Publish(ctx, FileOf([]byte{}), temporary)
	if errcode.Has(err, errcode.Login) {
		return err
	}
	ctx, cancel := hostgate.ForCleanup(ctx, cleanUpTimeout)
	defer cancel()
	_ = Discard(ctx, to) // listings ignore a leftover file
	if errcode.Has(err, errcode.MaybeDuplicate) {
		return nil
	}
	return err
}
