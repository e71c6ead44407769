package s3

import (
	"context"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objects"
	"godwit/transfer/errcode"
)

// SetModTime implements [backend.TimeSetter] with a copy of the object onto itself.
func (b *Backend) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (etag string, err error) {
	version := backend.CopySource{Name: objects.Name(at.URL), ETag: change.ETag}
	etag, err = b.server.SetModTime(ctx, version, change.ModTime, change.Header)
	switch {
	case storage.KindOf(err) == storage.ErrMismatch:
		return "", errcode.Errorf(errcode.DestExists, "another writer has replaced the object")
	case err != nil:
		return "", backend.StoreError(err)
	}
	return etag, nil
}
