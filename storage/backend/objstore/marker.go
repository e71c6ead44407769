package objstore

import (
	"context"
	"errors"
	"iter"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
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

// OnlyMarker returns the marker of a folder, or the zero Key if there is none. keys lists the folder's prefix. It fails
// if the folder contains anything else.
func OnlyMarker(keys iter.Seq2[Key, error], prefix string) (marker Key, _ error) {
	for key, err := range keys {
		if err != nil {
			return Key{}, err
		}
		if key.Name != prefix || key.Size > 0 {
			return Key{}, errcode.Errorf(errcode.DestExists, "folder is not empty")
		}
		marker = key
	}
	return marker, nil
}
