package s3

import (
	"context"

	"godwit/storage/backend"
)

var _ backend.Copier = (*Backend)(nil)

// CopyFile implements [backend.Copier] with CopyObject.
func (b *Backend) CopyFile(ctx context.Context, from backend.CopySource, name string, opts backend.CompleteOptions) (backend.ObjectInfo, error) {
	return b.server.CopyObject(ctx, from, name, opts)
}

// CopyPart implements [backend.Copier] with UploadPartCopy.
func (b *Backend) CopyPart(ctx context.Context, from backend.CopySource, up backend.Upload, part backend.Part) (string, error) {
	return b.server.CopyPart(ctx, from, up, part)
}
