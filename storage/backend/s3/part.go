package s3

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

// OpenPart implements [backend.PartWriter].
func (s *Backend) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (_ backend.PartSink, err error) {
	const op = "open part"
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Stage, s.prefix+up.Name)
	if err != nil {
		return nil, err
	}
	if _, _, err := s.split(op, up.Name); err != nil {
		return nil, err
	}
	validNumber := 1 <= number && number <= maxParts
	validSize := 0 <= size && size <= maxPart
	if !validNumber || !validSize || offset < 0 {
		return nil, objstore.Invalid(op, up.Name, fmt.Sprintf("part %d has invalid size %d", number, size))
	}
	s.layouts.add(up.ID, number, offset, size)
	store := func(ctx context.Context, part backend.Part, data []byte) (string, error) {
		return s.storePart(ctx, up, part, data)
	}
	return objstore.NewSink(ctx, s.pool, up.Name, backend.Part{Number: number, Offset: offset, Size: size}, store)
}

// storePart sends a part, with retries.
func (s *Backend) storePart(ctx context.Context, up backend.Upload, part backend.Part, data []byte) (etag string, err error) {
	_, checked := uploadID(up)
	err = objstore.Retry(ctx, func() error {
		return s.sendContent(ctx, data, checked, &s.partEchoesCRC, func(md5Sum string) (err error) {
			etag, err = s.putPart(ctx, up, part.Number, data, part.CRC64, md5Sum)
			return err
		})
	})
	if storage.KindOf(err) == storage.ErrUnknown {
		// A server that rejects a part may close the connection before its response can be read.
		if _, listErr := s.ListParts(ctx, up); errors.Is(listErr, backend.ErrNoUpload) {
			err = listErr
		}
	}
	return etag, err
}

// putPart sends a part once. The transport does not read body after putPart returns.
func (s *Backend) putPart(ctx context.Context, up backend.Upload, number int, body []byte, crc uint64, md5Sum string) (string, error) {
	const op = "put part"
	bucket, key, err := s.split(op, up.Name)
	if err != nil {
		return "", err
	}
	id, checked := uploadID(up)
	opts := minio.PutObjectPartOptions{DisableContentSha256: true, Md5Base64: md5Sum}
	if checked {
		opts.CustomHeader = http.Header{headerCRC: {encodeCRC(crc)}, headerAlgorithm: {algorithmCRC}}
	}
	ctx, t, end := newUpload(ctx, bucket, body, nil)
	defer end()
	stored, err := s.core.PutObjectPart(ctx, bucket, key, id, number, bytes.NewReader(body), int64(len(body)), opts)
	if err != nil {
		return "", s.withPartLimit(t.fail(op, up.Name, kindWrite, err), number)
	}
	if err := checkEcho(op, up.Name, stored.ChecksumCRC64NVME, crc, &s.partEchoesCRC); err != nil {
		return "", err
	}
	if stored.ETag == "" {
		return "", &storage.Error{Op: op, Name: up.Name, Kind: storage.ErrUnknown, Err: errNoETag}
	}
	return stored.ETag, nil
}

// withPartLimit adds a hint to the error if the server may have rejected a part because of its number. InvalidArgument
// has other causes too, so the part limit is lowered only if the number exceeds fewParts, the known limit of some
// servers.
func (s *Backend) withPartLimit(err error, number int) error {
	if !hasCode(err, "InvalidArgument") || number == 1 {
		return err
	}
	e, _ := errors.AsType[*storage.Error](err)
	e.Err = fmt.Errorf("server rejected part %d; if it limits the number of parts, use a larger --part-size: %w",
		number, e.Err)
	if number > fewParts {
		s.hasFewParts.Store(true)
		e.Err = &backend.PartLimitError{MaxParts: fewParts, Err: e.Err}
	}
	return err
}
