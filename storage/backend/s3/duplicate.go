package s3

import (
	"context"
	"errors"
	"io"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

const (
	// copiedPart is the preferred size in bytes of the parts that the server copies for Duplicate.
	copiedPart = 256 << 20
	// maxRelays is how many calls of Duplicate may hold a part in memory at a time.
	maxRelays = 4
)

// Duplicate implements [backend.Copier]. It tries a copy with one request, then a copy in parts, and
// then reads and sends the parts itself.
func (s *Backend) Duplicate(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (err error) {
	defer backend.Convert(&err)
	if _, _, err := s.permitCopy(ctx, from, to.URL()); err != nil {
		return err
	}
	original, err := s.openVersion(ctx, from, 0, 0)
	if err != nil {
		return err
	}
	_ = original.Body.Close() // it has no bytes
	opts.Size = original.Size
	opts.Metadata = original.Metadata()
	opts.NoCRC64 = true
	if from.ETag != "" && opts.Size <= maxCopy {
		if _, err := s.CopyFile(ctx, from, to, opts); !refusesCopy(err) {
			return err
		}
	}
	if from.ETag != "" && opts.Size > 0 {
		err := s.build(ctx, to, opts, copiedPart, func(up backend.Upload, part *backend.Part) (err error) {
			part.ETag, err = s.CopyPart(ctx, from, up, *part)
			return err
		})
		if !refusesCopy(err) {
			return err
		}
	}

	select {
	case s.relays <- struct{}{}:
		defer func() { <-s.relays }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	opts.NoCRC64 = false
	var buffer []byte
	var crc uint64
	return s.build(ctx, to, opts, minPart, func(up backend.Upload, part *backend.Part) error {
		if buffer == nil {
			buffer = make([]byte, part.Size) // no part is larger than the first
		}
		data := buffer[:part.Size]
		resp, err := s.openVersion(ctx, from, part.Offset, part.Size)
		if err != nil {
			return err
		}
		_, err = io.ReadFull(resp.Body, data)
		_ = resp.Body.Close() // it was only read
		if err != nil {
			return err
		}
		part.CRC64 = crc64nvme.Checksum(data)
		crc = backend.CombineCRC64(crc, part.CRC64, part.Size)
		if part.Offset+part.Size == opts.Size && original.File.HasCRC64 && crc != original.File.CRC64 {
			return errcode.Errorf(errcode.Mismatch, "the content differs from the checksum that is stored with the object")
		}
		ctx, own, err := s.permit(ctx, backend.Stage, to.URL())
		if err != nil {
			return err
		}
		return retry(ctx, func() (err error) {
			part.ETag, err = own.putPart(ctx, up, part.Number, data, part.CRC64)
			return err
		})
	})
}

// openVersion opens a range of the source of a copy.
func (s *Backend) openVersion(ctx context.Context, from backend.CopySource, offset, length int64) (*backend.Response, error) {
	at := backend.At(from.URL)
	req := at.Request()
	req.Offset = offset
	req.Length = length
	if from.ETag != "" {
		req.Validator.ETag = `"` + from.ETag + `"`
	}
	return s.Open(ctx, req)
}

// refusesCopy reports whether an error may mean that the server does not copy in the requested way.
func refusesCopy(err error) bool {
	invalid := errors.Is(err, storage.ErrInvalid) && !errors.Is(err, backend.ErrPathTaken)
	return invalid || errors.Is(err, storage.ErrUnsupported) || errors.Is(err, backend.ErrNotPermitted)
}

// build publishes an object in parts of about the preferred size. It calls store for each part in
// order, which sets the ETag and the checksum. After a failure the upload is removed.
func (s *Backend) build(
	ctx context.Context, to backend.Location, opts backend.CompleteOptions, preferred int64,
	store func(backend.Upload, *backend.Part) error,
) (err error) {
	limits := parts.Limits{MinPart: minPart, MaxPart: maxPart, PreferredPart: preferred, MaxParts: s.Limits().MaxParts}
	plan, tooLarge := parts.MakePlan(opts.Size, 0, limits)
	if tooLarge != nil {
		return tooLarge
	}
	up, err := s.Begin(ctx, to, backend.BeginOptions{
		Token:    opts.Token,
		Size:     opts.Size,
		Replace:  opts.Replace,
		Metadata: opts.Metadata,
		Header:   opts.Header,
		NoCRC64:  opts.NoCRC64,
	})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = s.Abort(context.WithoutCancel(ctx), up) // the first error is the cause
		}
	}()
	stored := make([]backend.Part, plan.Count())
	for i := range stored {
		part := &stored[i]
		part.Number = i + 1
		part.Offset, part.Size = plan.Part(part.Number)
		if err := store(up, part); err != nil {
			return err
		}
		opts.CRC64 = backend.CombineCRC64(opts.CRC64, part.CRC64, part.Size)
	}
	_, err = s.Complete(ctx, up, stored, opts)
	return err
}
