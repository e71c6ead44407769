package gcs

import (
	"context"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
)

// Describe implements [backend.ObjectDescriber].
func (b *Backend) Describe(ctx context.Context, at backend.Location) (content.Object, error) {
	ctx, c, err := b.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return content.Object{}, err
	}
	o, err := c.stat(ctx, at.Name())
	if err != nil {
		return content.Object{}, backend.ReadError(err)
	}
	key, _, _ := strings.Cut(o.KMSKeyName, "/cryptoKeyVersions/") // a write names no version of the key
	return content.Object{
		ETag:       o.Generation,
		Metadata:   objstore.WithStoredNames(o.info().Metadata, o.Metadata, tokenKey),
		Attributes: content.Attributes{CustomTime: o.CustomTime, Class: o.StorageClass, Key: key},
	}, nil
}
