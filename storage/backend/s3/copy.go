package s3

import (
	"context"
	"errors"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/place"
)

// copyTimeout returns the timeout for a server-side copy of size bytes.
func copyTimeout(size int64) time.Duration {
	return completeTimeout + time.Duration(size/assemblyRate)*time.Second
}

// copyHeaders returns the headers that make a copy conditional on the version of its source.
func copyHeaders(from backend.CopySource) map[string]string {
	return map[string]string{"X-Amz-Copy-Source-If-Match": `"` + from.ETag + `"`}
}

// errNoETag is the cause reported for a 200 response without a result, such as a copy response with an error in its
// body.
var errNoETag = errors.New("response has no ETag")

// CopyFile implements [backend.Copier]. The copy gets its metadata and headers from opts and its tags from the source.
// If opts.TrustServer is set and the response has the source's ETag, the copy is not verified further.
func (s *Backend) CopyFile(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (_ backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, s, err = s.permitCopy(ctx, from, to.URL())
	if err != nil {
		return backend.Info{}, err
	}
	opts.Header = s.withInherited(opts.Header, opts.Inherited)
	info, err := s.copyFile(ctx, from, to, opts)
	if err == nil {
		s.restoreRequestedTags(ctx, to.Name(), info.ETag, opts)
	}
	return info, err
}

func (s *Backend) copyFile(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (_ backend.Info, err error) {
	const op = "copy"
	name := to.Name()
	if !objstore.IsToken(opts.Token) {
		return backend.Info{}, objstore.Invalid(op, name, "token must contain only [A-Za-z0-9._-]")
	}
	var etag string
	err = s.checkReplaceable(ctx, op, name, opts)
	if err == nil {
		etag, err = s.replaceVersion(ctx, op, name, opts, func(opts backend.CompleteOptions) (string, error) {
			return withMetadata(name, opts.Metadata, opts.Token, func(put minio.PutObjectOptions) (string, error) {
				return s.copyObject(ctx, from, name, put, opts)
			})
		})
	}
	if errors.Is(err, errOtherVersion) {
		return backend.Info{}, err
	}
	if err != nil {
		return s.confirm(ctx, name, opts, err)
	}
	info := backend.Info{Size: opts.Size, Precision: time.Second, ETag: etag, Token: opts.Token}
	if !opts.TrustServer {
		info, err = s.confirm(ctx, name, opts, nil)
		if err == nil && info.ETag != "" { // confirm verified the stored object
			return info, nil
		}
	}
	if err := s.checkCopy(ctx, from, to, opts.Size, etag); err != nil {
		return backend.Info{}, err
	}
	return info, err
}

// permitCopy is like permit, but checks both the source and the destination of a copy.
func (s *Backend) permitCopy(ctx context.Context, from backend.CopySource, to string) (context.Context, *Backend, error) {
	if _, err := s.guard.Permit(ctx, backend.Read, from.URL); err != nil {
		return ctx, s, err
	}
	return s.permit(ctx, backend.Change, to)
}

func (s *Backend) copyObject(ctx context.Context, from backend.CopySource, name string, put minio.PutObjectOptions, opts backend.CompleteOptions) (etag string, err error) {
	const op = "copy"
	fromBucket, fromKey, err := s.split(op, place.NameInStore(from.URL))
	if err != nil {
		return "", err
	}
	bucket, key, err := s.split(op, name)
	if err != nil {
		return "", err
	}
	if s.badCopies.Load() {
		return "", badCopyError(name)
	}
	headers := copyHeaders(from)
	headers["X-Amz-Metadata-Directive"] = "REPLACE"
	kind := setCondition(&put, opts)
	for header, values := range put.Header() {
		headers[header] = values[0]
	}
	for _, condition := range []string{"If-None-Match", "If-Match"} { // Cloudflare R2 uses its own header names
		if value := headers[condition]; value != "" {
			headers["Cf-Copy-Destination-"+condition] = value
		}
	}
	if opts.Header.Get(headerTags) != "" {
		headers["X-Amz-Tagging-Directive"] = "REPLACE"
	}
	ctx, cancel := hostgate.WithTimeout(ctx, copyTimeout(opts.Size))
	defer cancel()
	ctx, t := newExchange(ctx, bucket)
	t.header = opts.Header
	copied, err := s.core.CopyObject(ctx, fromBucket, fromKey, bucket, key, headers, minio.CopySrcOptions{}, minio.PutObjectOptions{})
	etag, err = t.copyResult(copied.ETag, err)
	switch {
	case err != nil:
		return "", nameArchived(t.fail(op, name, kind, err), from)
	case etag == "":
		return "", &storage.Error{Op: op, Name: name, Kind: storage.ErrUnknown, Err: errNoETag}
	}
	return etag, nil
}

// nameArchived changes an ErrArchived error to name the copy's source. Only the source is read during a copy, so it is
// the object that needs to be restored.
func nameArchived(err error, from backend.CopySource) error {
	if e, ok := errors.AsType[*storage.Error](err); ok && errors.Is(err, backend.ErrArchived) {
		e.Name = place.NameInStore(from.URL)
	}
	return err
}

// CopyPart implements [backend.Copier]. The upload must have been started with NoCRC64.
func (s *Backend) CopyPart(ctx context.Context, from backend.CopySource, up backend.Upload, part backend.Part) (etag string, err error) {
	const op = "copy part"
	defer backend.Convert(&err)
	ctx, s, err = s.permitCopy(ctx, from, s.prefix+up.Name)
	if err != nil {
		return "", err
	}
	fromBucket, fromKey, err := s.split(op, place.NameInStore(from.URL))
	if err != nil {
		return "", err
	}
	bucket, key, err := s.split(op, up.Name)
	if err != nil {
		return "", err
	}
	if s.badCopies.Load() {
		return "", badCopyError(up.Name)
	}
	id, _ := uploadID(up)
	s.layouts.add(up.ID, part.Number, part.Offset, part.Size)
	err = objstore.Retry(ctx, func() error {
		ctx, cancel := hostgate.WithTimeout(ctx, copyTimeout(part.Size))
		defer cancel()
		ctx, t := newExchange(ctx, bucket)
		copied, err := s.core.CopyObjectPart(ctx, fromBucket, fromKey, bucket, key, id, part.Number, part.Offset, part.Size, copyHeaders(from))
		etag, err = t.copyResult(copied.ETag, err)
		switch {
		case err != nil:
			return s.withPartLimit(nameArchived(t.fail(op, up.Name, kindWrite, err), from), part.Number)
		case etag == emptyETag && part.Size > 0:
			return badCopyError(up.Name)
		case etag == "":
			return &storage.Error{Op: op, Name: up.Name, Kind: storage.ErrUnknown, Err: errNoETag}
		}
		return nil
	})
	return etag, err
}

// Duplicate implements [backend.Copier].
func (s *Backend) Duplicate(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (err error) {
	defer backend.Convert(&err)
	if _, _, err := s.permitCopy(ctx, from, to.URL()); err != nil {
		return err
	}
	storePart := func(ctx context.Context, up backend.Upload, part backend.Part, data []byte) (string, error) {
		ctx, own, err := s.permit(ctx, backend.Stage, to.URL())
		if err != nil {
			return "", err
		}
		return own.storePart(ctx, up, part, data)
	}
	d := objstore.Duplicator{Store: s, MaxCopy: maxCopy, Relays: s.relays, StorePart: storePart}
	return d.Duplicate(ctx, from, to, opts)
}
