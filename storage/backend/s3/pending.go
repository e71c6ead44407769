package s3

import (
	"context"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/walk"
)

var _ backend.PendingLister = (*Backend)(nil)

// splitPlace splits "bucket/prefix/" into a bucket and a possibly empty prefix.
func splitPlace(op, place string) (bucket, prefix string, err error) {
	bucket, prefix, _ = strings.Cut(place, "/")
	if err := ValidateBucket(bucket); err != nil {
		return "", "", err
	}
	if prefix != "" && validateKey(prefix) != nil {
		return "", "", objstore.Invalid(op, place, "is not a folder in a bucket")
	}
	return bucket, prefix, nil
}

// Clock implements [backend.PendingLister].
func (s *Backend) Clock(ctx context.Context, place string) (time.Time, error) {
	bucket, _, err := splitPlace("clock", place)
	if err != nil {
		return time.Time{}, err
	}
	skew, err := s.ClockSkew(ctx, bucket)
	return time.Now().Add(skew), err
}

// ListPending implements [backend.PendingLister]. An upload's Changed time is its start time; LastModified also
// considers its parts. Some servers, such as MinIO, list uploads only for an exact key and return nothing for a shorter
// prefix.
func (s *Backend) ListPending(ctx context.Context, place string, visit func(backend.Pending) error) error {
	const op = "list uploads"
	bucket, prefix, err := splitPlace(op, place)
	if err != nil {
		return err
	}
	var progress walk.Progress
	for keyMarker, idMarker := "", ""; ; {
		if e := progress.Page(); e != nil {
			return e
		}
		var page minio.ListMultipartUploadsResult
		err := s.retryRead(ctx, op, place, func(ctx context.Context, _ *exchange) (err error) {
			page, err = s.core.ListMultipartUploads(ctx, bucket, prefix, keyMarker, idMarker, "", maxPage)
			return err
		})
		if err != nil {
			return err
		}
		for _, u := range page.Uploads {
			if e := progress.Entry(u.Key + "/" + u.UploadID); e != nil {
				return e
			}
			if !strings.HasPrefix(u.Key, prefix) {
				continue
			}
			name := bucket + "/" + u.Key
			up := backend.Pending{
				Upload:  backend.Upload{Name: name, ID: u.UploadID},
				Names:   []string{name},
				Changed: u.Initiated,
			}
			if err := visit(up); err != nil {
				return err
			}
		}
		isStuck := page.NextKeyMarker == keyMarker && page.NextUploadIDMarker == idMarker
		if !page.IsTruncated || isStuck {
			return nil
		}
		keyMarker = page.NextKeyMarker
		idMarker = page.NextUploadIDMarker
	}
}

// LastModified implements [backend.PendingLister]. It returns when the newest part was stored, or
// the zero time for an upload without parts.
func (s *Backend) LastModified(ctx context.Context, up backend.Upload) (time.Time, error) {
	parts, err := s.storedParts(ctx, "look at upload", up)
	var newest time.Time
	for _, part := range parts {
		if part.LastModified.After(newest) {
			newest = part.LastModified
		}
	}
	return newest, err
}

// ListPublished implements [backend.PendingLister].
func (s *Backend) ListPublished(ctx context.Context, place string, visit func(backend.Published) error) error {
	const op = "list"
	bucket, prefix, err := splitPlace(op, place)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, t := newExchange(ctx, bucket)
	for obj := range s.core.ListObjectsIter(ctx, bucket, minio.ListObjectsOptions{Prefix: prefix, MaxKeys: maxPage}) {
		switch {
		case obj.Err != nil:
			return t.fail(op, place, kindRead, obj.Err)
		case strings.HasSuffix(obj.Key, "/"):
			continue // a subfolder
		}
		if err := visit(backend.Published{Name: bucket + "/" + obj.Key, Changed: obj.LastModified, Size: obj.Size}); err != nil {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		// The iterator stops without an error when the context is done.
		return &storage.Error{Op: op, Name: place, Kind: storage.ErrUnavailable, Err: err}
	}
	return nil
}
