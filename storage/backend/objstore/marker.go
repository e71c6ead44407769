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
	if errors.Is(err, storage.ErrUnsupported) { // the server has no conditional writes, and markers are all alike
		opts.Replace = true
		_, err = store.Put(ctx, at, []byte{}, opts)
	}
	if errors.Is(err, storage.ErrExists) {
		return nil
	}
	return err
}
