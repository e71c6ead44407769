package s3

import (
	"context"

	"godwit/storage"
	"godwit/storage/backend"
)

var _ backend.Copier = (*Backend)(nil)

// CopyFile implements [backend.Copier] with CopyObject.
func (b *Backend) CopyFile(ctx context.Context, from storage.CopySource, name string, opts storage.CompleteOptions) (storage.ObjectInfo, error) {
	return b.server.CopyObject(ctx, from, name, opts)
}

// CopyPart implements [backend.Copier] with UploadPartCopy.
func (b *Backend) CopyPart(ctx context.Context, from storage.CopySource, up storage.Upload, part storage.Part) (string, error) {
	return b.server.CopyPart(ctx, from, up, part)
}
