package azure

import (
	"context"
	"errors"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"

	"godwit/storage"
	"godwit/storage/backend"
)

// Remove implements [backend.Remover].
func (b *Backend) Remove(ctx context.Context, at backend.Location) error {
	return b.RemoveVersion(ctx, at, "")
}

// RemoveVersion implements [backend.VersionRemover].
func (b *Backend) RemoveVersion(ctx context.Context, at backend.Location, etag string) (err error) {
	defer backend.Convert(&err)
	ctx, o, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	// Check that the blob exists, because a delete request would also remove an empty folder or the blocks of an
	// unfinished upload.
	if etag == "" && isAbsent(errorOf(o.stat(ctx))) {
		return nil
	}
	err = o.remove(ctx, etag)
	if errors.Is(err, storage.ErrMismatch) && isAbsent(errorOf(o.stat(ctx))) {
		return nil
	}
	return err
}

// remove deletes the blob if its ETag matches, or unconditionally if etag is empty.
func (o object) remove(ctx context.Context, etag string) error {
	_, err := retry(ctx, "delete", o.name, requestTimeout, func(ctx context.Context) error {
		return errorOf(o.api.Delete(ctx, &blob.DeleteOptions{AccessConditions: ifMatch(etag)}))
	})
	if isAbsent(err) {
		return nil
	}
	return err
}
