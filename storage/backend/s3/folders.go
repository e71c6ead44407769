package s3

import (
	"context"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
)

// ListBuckets implements [backend.BucketLister].
func (s *Backend) ListBuckets(ctx context.Context, at backend.Location) (buckets []backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return nil, err
	}
	err = s.retryRead(ctx, "list", "the buckets", func(ctx context.Context, _ *exchange) error {
		listed, err := s.core.ListBuckets(ctx)
		if err != nil {
			return err
		}
		for _, b := range listed {
			buckets = append(buckets, backend.Info{Path: b.Name + "/", Dir: true, Size: content.UnknownSize, ModTime: b.CreationDate})
		}
		return nil
	})
	return buckets, err
}

// MarkFolder implements [backend.FolderMarker].
func (s *Backend) MarkFolder(ctx context.Context, at backend.Location, opts backend.CompleteOptions) error {
	return objstore.PutMarker(ctx, s, at, opts)
}

// RemoveFolder implements [backend.FolderRemover]. It removes the folder marker if no other key has the folder's
// prefix.
func (s *Backend) RemoveFolder(ctx context.Context, at backend.Location) (err error) {
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(at.Name(), "/")
	bucket, key, err := s.split("delete", name)
	if err != nil {
		return err
	}
	prefix := key + "/"
	marker, err := objstore.OnlyMarker(s.keys(ctx, keyQuery{Bucket: bucket, Prefix: prefix}), prefix)
	if err != nil || marker.Name == "" {
		return err
	}
	return objstore.Retry(ctx, func() error { return s.removeOnce(ctx, name, bucket, marker.Name, "") })
}
