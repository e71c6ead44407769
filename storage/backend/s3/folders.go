package s3

import (
	"context"
	"strings"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// ListBuckets implements [backend.BucketLister].
func (s *Backend) ListBuckets(ctx context.Context, at backend.Location) (buckets []backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return nil, err
	}
	err = objstore.Retry(ctx, func() error {
		ctx, cancel := hostgate.WithTimeout(ctx, objectTimeout)
		defer cancel()
		ctx, t := newExchange(ctx, "")
		listed, err := s.core.ListBuckets(ctx)
		if err != nil {
			return t.fail("list", "the buckets", kindRead, err)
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
	marker := key + "/"
	marked := false
	for k, err := range s.keys(ctx, keyQuery{Bucket: bucket, Prefix: marker}) {
		if err != nil {
			return err
		}
		if k.Name != marker || k.Size > 0 {
			return errcode.Errorf(errcode.DestExists, "folder is not empty")
		}
		marked = true
	}
	if !marked {
		return nil
	}
	return objstore.Retry(ctx, func() error { return s.removeOnce(ctx, name, bucket, marker, "") })
}
