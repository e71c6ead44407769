package objstore

import (
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
)

// PutMarker implements [backend.FolderMarker] with an empty object whose key ends in a slash.
func PutMarker(ctx context.Context, store backend.PartWriter, at backend.Location, opts backend.CompleteOptions) error {
	_, err := store.Put(ctx, at, []byte{}, opts)
	if errors.Is(err, storage.ErrUnsupported) { // no conditional writes, but overwriting a marker is harmless
		opts.Replace = true
		_, err = store.Put(ctx, at, []byte{}, opts)
	}
	if errors.Is(err, storage.ErrExists) {
		return nil
	}
	return err
}
