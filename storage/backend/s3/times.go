package s3

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxCopy is the size in bytes of the largest object that CopyObject accepts.
const maxCopy = 5 << 30

const headerStorageClass = "X-Amz-Storage-Class"

// errNoCopy is the cause reported for an object that cannot be copied in one request.
var errNoCopy = errors.New("object is archived or too large to copy")

// SetModTime implements [backend.TimeSetter] by copying the object onto itself. It returns ErrCorrupt if the server
// lost the content during the copy, and source.attributes_lost if it may have lost the tags.
func (s *Backend) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (etag string, err error) {
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return "", err
	}
	etag, err = s.copyWithTime(ctx, backend.CopySource{URL: at.URL(), ETag: change.ETag}, change.ModTime, change.Header)
	if storage.KindOf(err) == storage.ErrMismatch {
		return "", errcode.Errorf(errcode.DestExists, "object was replaced by another writer")
	}
	return etag, err
}

// copyWithTime copies an object onto itself with a new modification time. It returns the new ETag, or ErrMismatch if
// the object is not at the given version.
//
// The object keeps its token, headers, tags, storage class and encryption. A copy cannot inherit the ACL and Object
// Lock settings, so they are taken from header, the user's upload headers.
func (s *Backend) copyWithTime(ctx context.Context, version backend.CopySource, modified time.Time, header http.Header) (etag string, err error) {
	const op = "copy"
	name := place.NameInStore(version.URL)
	info, stored, err := s.head(ctx, name)
	switch {
	case err != nil:
		return "", err
	case info.ETag != version.ETag:
		return "", &storage.Error{Op: op, Name: name, Kind: storage.ErrMismatch, Err: errOtherVersion}
	case info.Metadata.ModTime.Equal(modified), header.Get(userPrefix+modTimeKey) != "": // a time set by the user takes precedence
		return info.ETag, nil
	case info.Size > maxCopy, isArchived(stored):
		return "", &storage.Error{Op: op, Name: name, Kind: storage.ErrUnsupported, Err: errNoCopy}
	}
	tags, err := s.tagsToRestore(ctx, name, info.Tagged)
	if err != nil {
		return "", err
	}
	info.Metadata.ModTime = modified
	delete(info.Metadata.User, modTimeKey)
	opts := backend.CompleteOptions{Size: info.Size, Replace: true, ReplaceETag: version.ETag, Header: http.Header{}}
	addHeaders(opts.Header, stored, headerStorageClass, headerEncryption, headerRedirect)
	addHeaders(opts.Header, header, "X-Amz-Acl", "X-Amz-Grant-", "X-Amz-Object-Lock-")
	etag, err = s.replaceVersion(ctx, op, name, opts, func(opts backend.CompleteOptions) (string, error) {
		put := minio.PutObjectOptions{UserMetadata: metadataHeaders(info.Metadata, info.Token)}
		return s.copyObject(ctx, version, name, put, opts)
	})
	if err == nil || errors.Is(err, storage.ErrUnknown) {
		isOurs := func(current backend.Info) bool {
			hasOurStamp := current.Token == info.Token && current.Metadata.ModTime.Unix() == modified.Unix()
			return current.ETag == etag || hasOurStamp
		}
		// Restore the tags even if ctx is canceled, because this call may hold the only copy of them.
		if err := s.restoreTags(context.WithoutCancel(ctx), name, tags, isOurs); err != nil {
			return "", errcode.Errorf(errcode.AttributesLost, "failed to restore object tags after setting the modification time (%s); check the object's tags",
				errcode.WithoutAdvice(backend.AsError(err).Message))
		}
	}
	if err != nil {
		return "", err
	}
	err = s.checkCopy(ctx, version, backend.At(version.URL), info.Size, etag)
	if errors.Is(err, errBadCopy) {
		return "", &storage.Error{Op: op, Name: name, Kind: storage.ErrCorrupt, Err: errBadCopy}
	}
	return etag, err
}

// head returns an object's Info, without its checksum, and the response header.
func (s *Backend) head(ctx context.Context, name string) (backend.Info, http.Header, error) {
	return s.headWith(ctx, name, minio.StatObjectOptions{})
}

func (s *Backend) headWith(ctx context.Context, name string, opts minio.StatObjectOptions) (info backend.Info, header http.Header, err error) {
	bucket, key, err := s.split("stat", name)
	if err != nil {
		return info, nil, err
	}
	err = s.retryRead(ctx, "stat", name, func(ctx context.Context, t *exchange) error {
		found, err := s.core.StatObject(ctx, bucket, key, opts)
		header = t.received
		info = objectInfo(found, header)
		return err
	})
	return info, header, err
}

// isArchived reports whether an object must be restored before it can be read.
func isArchived(header http.Header) bool {
	class := header.Get(headerStorageClass)
	isArchiveClass := class == "GLACIER" || class == "DEEP_ARCHIVE"
	return isArchiveClass || header.Get("X-Amz-Archive-Status") != ""
}

// addHeaders copies the headers whose names begin with one of the prefixes.
func addHeaders(to, from http.Header, prefixes ...string) {
	for _, prefix := range prefixes {
		for name, values := range from {
			if strings.HasPrefix(name, prefix) {
				to[name] = values
			}
		}
	}
}
