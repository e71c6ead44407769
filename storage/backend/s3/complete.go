package s3

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
)

// The timeout for Complete is completeTimeout plus the time to copy the object at assemblyRate,
// because some servers, such as versitygw, copy all parts before they respond.
const (
	completeTimeout = 2 * time.Minute
	assemblyRate    = 16 << 20 // bytes per second
)

// Complete implements [backend.PartWriter].
//
// An error response is trusted only after the object has been checked. A lost response, a retry by
// a proxy and an earlier Complete by another owner all look like failures (NoSuchUpload, 412, 5xx),
// although the object exists and is ours.
func (s *Backend) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (_ backend.Info, err error) {
	const op = "complete"
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Change, s.prefix+up.Name)
	if err != nil {
		return backend.Info{}, err
	}
	opts.Header = s.withInherited(opts.Header, opts.Inherited)
	bucket, key, err := s.split(op, up.Name)
	if err != nil {
		return backend.Info{}, err
	}
	if err := objstore.CheckParts(up.Name, parts, opts, minPart); err != nil {
		return backend.Info{}, err
	}
	var info backend.Info
	onFolder := false
	again := func(err error) bool { return onFolder || errors.Is(err, storage.ErrConflict) || isDamagedRequest(err) }
	err = objstore.RetryIf(ctx, again, func() (err error) {
		var etag string
		switch err = s.checkReplaceable(ctx, op, up.Name, opts); {
		case errors.Is(err, storage.ErrExists) && len(parts) > 0:
			// If the upload is gone, report that instead of ErrExists, as the server itself would.
			id, _ := uploadID(up)
			if _, listErr := s.isEmpty(ctx, up.Name, bucket, key, id); errors.Is(listErr, backend.ErrNoUpload) {
				err = listErr
			}
		case err != nil:
		default:
			etag, err = s.replaceVersion(ctx, op, up.Name, opts, func(opts backend.CompleteOptions) (string, error) {
				if len(parts) == 0 { // S3 cannot complete an upload with no parts
					return s.putObject(ctx, bucket, key, nil, opts)
				}
				return s.assemble(ctx, up, bucket, key, parts, opts)
			})
		}
		info, err = s.confirm(ctx, up.Name, opts, err)
		info.ETag = cmp.Or(info.ETag, etag) // the credentials may not allow reading the object
		onFolder = s.mayBeOnFolder(ctx, bucket, key, err)
		return err
	})
	if onFolder && ctx.Err() == nil {
		err = &storage.Error{Op: op, Name: up.Name, Kind: storage.ErrInvalid, Err: errOnFolder}
	}
	if answer, ok := errors.AsType[*ResponseError](err); ok && answer.Code == codeConditionConflict && len(parts) > 0 {
		err = &storage.Error{Op: op, Name: up.Name, Kind: backend.ErrNoUpload, Err: answer}
	}
	if err == nil && len(parts) == 0 {
		err = s.Abort(ctx, up) // the upload was not needed
	}
	if err != nil {
		return backend.Info{}, err
	}
	s.layouts.forget(up.ID)
	s.restoreRequestedTags(ctx, up.Name, info.ETag, opts)
	return info, nil
}

// errOnFolder is the cause reported when Complete keeps failing and its key is a folder; see mayBeOnFolder.
var errOnFolder = fmt.Errorf("%w: server keeps failing, and a folder with this name exists", backend.ErrPathTaken)

// mayBeOnFolder reports whether Complete may have failed with err because its key is a folder. versitygw responds with
// InternalError in that case, which would otherwise be retried forever.
func (s *Backend) mayBeOnFolder(ctx context.Context, bucket, key string, err error) bool {
	if !hasCode(err, "InternalError") || aws.IsAWS(s.cfg.Endpoint) {
		return false
	}
	// An empty folder appears only in its parent's listing.
	for found, err := range s.keys(ctx, keyQuery{Bucket: bucket, Prefix: key, Delimiter: "/"}) {
		if err != nil || strings.HasPrefix(found.Name, key+"/") {
			return err == nil
		}
	}
	return false
}

// assemble sends one CompleteMultipartUpload with exactly the given ETags, and returns the ETag of the object.
func (s *Backend) assemble(ctx context.Context, up backend.Upload, bucket, key string, parts []backend.Part, opts backend.CompleteOptions) (string, error) {
	id, checked := uploadID(up)
	list := make([]minio.CompletePart, len(parts))
	for i, p := range parts {
		list[i] = minio.CompletePart{PartNumber: p.Number, ETag: p.ETag}
		if checked {
			list[i].ChecksumCRC64NVME = encodeCRC(p.CRC64)
		}
	}
	var put minio.PutObjectOptions
	if checked {
		put.UserMetadata = map[string]string{headerCRC: encodeCRC(opts.CRC64), headerType: typeFullObject}
	}
	kind := setCondition(&put, opts)
	ctx, cancel := hostgate.WithTimeout(ctx, copyTimeout(opts.Size))
	defer cancel()
	ctx, t := newExchange(ctx, bucket)
	t.answer = new(bytes.Buffer)
	_, err := s.core.CompleteMultipartUpload(ctx, bucket, key, id, list, put)
	etag := completedETag(t.answer.Bytes())
	if err != nil && etag == "" {
		return "", uploadGone(t.fail("complete", up.Name, kind, err))
	}
	return etag, nil
}

// completedETag returns the ETag in a CompleteMultipartUpload response body, or "". An ETag indicates success, although
// minio-go treats the response as an error if the bucket name is missing.
func completedETag(answer []byte) string {
	var object struct {
		XMLName xml.Name
		ETag    string
	}
	if xml.Unmarshal(answer, &object) != nil || object.XMLName.Local == "Error" {
		return ""
	}
	return strings.Trim(object.ETag, `"`)
}

// confirm determines the outcome of a CompleteMultipartUpload request that returned err. Unless err is a definite
// failure, it checks the stored object.
func (s *Backend) confirm(ctx context.Context, name string, opts backend.CompleteOptions, err error) (backend.Info, error) {
	if err != nil && !isUncertain(err) {
		return backend.Info{}, err
	}
	info, statErr := s.stat(ctx, name)
	kind, cause := completeOutcome(opts, err, info, statErr)
	if kind == "" && statErr != nil {
		return backend.Info{
			Size:      opts.Size,
			Precision: time.Second,
			Token:     opts.Token,
			CRC64:     opts.CRC64,
			HasCRC64:  !opts.NoCRC64,
			Verified:  !opts.NoCRC64 && s.verifiesChecksums(),
		}, nil
	}
	if kind == "" {
		return info, nil
	}
	if storage.KindOf(cause) == kind {
		return backend.Info{}, cause
	}
	return backend.Info{}, &storage.Error{Op: "complete", Name: name, Kind: kind, Err: cause}
}

// completeOutcome derives the outcome of a Complete from its error and from the object that exists afterwards. An empty
// kind means success.
//
// If the object's token is readable, it takes precedence over the response. Our own token means success, whatever the
// response was. A different token means failure even after a successful response, because some servers, such as
// versitygw, respond with any existing object of that name if the upload is gone.
func completeOutcome(opts backend.CompleteOptions, err error, info backend.Info, statErr error) (storage.Kind, error) {
	absent := errors.Is(statErr, storage.ErrNotFound)
	surelyFailed := err != nil && absent
	switch {
	case errors.Is(statErr, backend.ErrNotPermitted):
		// We cannot check the object without permission to read it, so report the outcome that the server gave for the
		// request.
		return storage.KindOf(err), err
	case statErr == nil && isOwn(info, opts, err == nil):
		if info.Size != opts.Size || opts.CRCDiffers(info) {
			return storage.ErrCorrupt, errors.New("stored object does not match the uploaded data")
		}
		return "", nil
	case statErr == nil && err == nil:
		return backend.ErrNoUpload, errors.New("a different object exists with this name")
	case statErr != nil && !surelyFailed:
		return storage.ErrUnknown, statErr
	case absent && errors.Is(err, storage.ErrExists):
		// The request failed because an object existed, but that object is gone now. Report a conflict, which can be
		// retried.
		return storage.ErrConflict, err
	}
	return storage.KindOf(err), err
}

// isUncertain reports whether the request may have succeeded in spite of the error.
func isUncertain(err error) bool {
	switch storage.KindOf(err) {
	case storage.ErrExists, storage.ErrMismatch, storage.ErrConflict, backend.ErrNoUpload, storage.ErrUnknown:
		return true
	}
	return false
}
