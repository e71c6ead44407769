package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"

	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/place"
)

// Open implements [backend.Backend].
func (s *Backend) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	ctx, s, err := s.permit(ctx, backend.Read, req.URL)
	if err != nil {
		return nil, err
	}
	body, info, err := s.openRange(ctx, place.NameInStore(req.URL), req.Offset, req.Length)
	if to, ok := errors.AsType[*redirect](err); ok {
		body, info, err = s.follow(ctx, req, to)
	} else if err != nil {
		err = backend.ReadError(err)
	}
	if err != nil {
		return nil, err
	}
	return objstore.Response(ctx, req, info, body)
}

// openRange opens a byte range of an object. A negative length reads to the end. It returns ErrInvalid if offset is
// negative or past the end.
func (s *Backend) openRange(ctx context.Context, name string, offset, length int64) (io.ReadCloser, backend.Info, error) {
	const op = "open"
	bucket, key, err := s.split(op, name)
	switch {
	case err != nil:
		return nil, backend.Info{}, err
	case offset < 0:
		return nil, backend.Info{}, objstore.Invalid(op, name, "offset is negative")
	case length == 0:
		info, err := s.stat(ctx, name)
		return http.NoBody, info, err
	}
	var body io.ReadCloser
	var info backend.Info
	err = s.withChecksum(func(wanted bool) error {
		return objstore.Retry(ctx, func() (err error) {
			body, info, err = s.get(ctx, name, bucket, key, offset, length, wanted)
			return err
		})
	})
	if answer, ok := errors.AsType[*ResponseError](err); ok && answer.Status == http.StatusRequestedRangeNotSatisfiable {
		return objstore.OpenEnd(ctx, name, offset, s.stat)
	}
	return body, info, err
}

// get sends one GET and returns its body, with a timeout for stalls.
func (s *Backend) get(ctx context.Context, name, bucket, key string, offset, length int64, checksum bool) (io.ReadCloser, backend.Info, error) {
	const op = "open"
	var opts minio.GetObjectOptions
	if checksum {
		opts.Set(headerMode, "ENABLED")
	}
	if length > 0 {
		opts.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+length-1))
	} else if offset > 0 {
		opts.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	var info backend.Info
	var contentRange string
	stream, err := objstore.Get(ctx, name, func(ctx context.Context) (io.ReadCloser, error) {
		ctx, t := newExchange(ctx, bucket)
		body, found, header, err := s.core.GetObject(ctx, bucket, key, opts)
		if t.redirect != nil && s.web != nil {
			return nil, t.redirect
		}
		if err != nil {
			return nil, t.fail(op, name, kindRead, err)
		}
		info = objectInfo(found, t.received)
		contentRange = header.Get("Content-Range")
		return body, nil
	})
	if err != nil {
		return nil, backend.Info{}, err
	}
	if info.Size, err = stream.Position(info, contentRange, offset, length, s.stat); err != nil {
		_ = stream.Close() // discard the response
		return nil, backend.Info{}, err
	}
	return stream, info, nil
}
