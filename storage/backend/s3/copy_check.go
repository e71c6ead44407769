package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
)

// Some gateways mistake a copy request for an upload: they store its empty body and report success.

// emptyETag is the ETag (MD5) of an empty object.
const emptyETag = "d41d8cd98f00b204e9800998ecf8427e"

var errBadCopy = errors.New("server reported a successful copy, but did not store the content")

// badCopyError returns an error that makes the caller fall back to uploading the content.
func badCopyError(name string) error {
	return &storage.Error{Op: "copy", Name: name, Kind: storage.ErrUnsupported, Err: errBadCopy}
}

// copyResult returns the ETag of a copy. If the server responded as if to an upload, with no body, it takes the ETag
// from the header.
func (t *exchange) copyResult(etag string, err error) (string, error) {
	if inHeader := t.received.Get("ETag"); inHeader != "" && errors.Is(err, io.EOF) {
		return strings.Trim(inHeader, `"`), nil
	}
	return strings.Trim(etag, `"`), err
}

// checkCopy verifies the size of a copy whose ETag differs from the source's. If the copy is bad, it removes it and
// disables server-side copies for this server.
func (s *Backend) checkCopy(ctx context.Context, from backend.CopySource, to backend.Location, size int64, etag string) error {
	if etag == from.ETag || size < 0 {
		return nil
	}
	name := to.Name()
	empty := etag == emptyETag && size > 0
	there, err := s.stat(ctx, name)
	switch {
	case err != nil && empty:
		there.ETag = etag
	case errors.Is(err, backend.ErrNotPermitted): // cannot verify, so trust the response
		return nil
	case err != nil:
		return &storage.Error{Op: "copy", Name: name, Kind: storage.ErrUnknown, Err: err}
	case there.Size == size:
		return nil
	case there.ETag != etag && (!empty || there.Size > 0):
		return &storage.Error{Op: "copy", Name: name, Kind: storage.ErrExists, Err: errOtherVersion}
	}
	s.badCopies.Store(true)
	if err := s.RemoveVersion(ctx, to, there.ETag); err != nil {
		cause := fmt.Errorf("%w, and removing the object failed: %s", errBadCopy, backend.AsError(err).Message)
		return &storage.Error{Op: "copy", Name: name, Kind: storage.ErrCorrupt, Err: cause}
	}
	return badCopyError(name)
}
