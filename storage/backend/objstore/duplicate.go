package objstore

import (
	"context"
	"errors"
	"io"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	// copiedPart is the preferred part size in bytes when Duplicate performs a multipart server-side copy.
	copiedPart = 256 << 20
	// MaxRelays limits how many Duplicate calls may hold a part in memory at once.
	MaxRelays = 4
)

// Duplicator copies objects of any size within a store.
type Duplicator struct {
	Store interface {
		backend.PartWriter
		backend.Copier
	}
	// MaxCopy is the size in bytes of the largest object that CopyFile accepts.
	MaxCopy int64
	// Relays is a semaphore for the calls that download and re-upload content. Its capacity is MaxRelays.
	Relays chan struct{}
	// StorePart checks access, uploads a part and returns its ETag. The data does not come from the buffer pool.
	StorePart func(ctx context.Context, up backend.Upload, part backend.Part, data []byte) (string, error)
}

// Duplicate implements [backend.Copier]. It tries a single-request copy, then a multipart copy, and finally falls back
// to downloading and re-uploading the parts.
func (d Duplicator) Duplicate(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) error {
	original, err := d.openVersion(ctx, from, 0, 0)
	if err != nil {
		return err
	}
	_ = original.Body.Close() // the body is empty
	opts.Size = original.Size
	opts.Metadata = opts.Metadata.Or(original.Metadata())
	opts.NoCRC64 = true
	if from.ETag != "" && opts.Size <= d.MaxCopy {
		if _, err := d.Store.CopyFile(ctx, from, to, opts); !refusesCopy(err) {
			return err
		}
	}
	if from.ETag != "" && opts.Size > 0 {
		upload := backend.Multipart{Store: d.Store, At: to, Options: opts, PartSize: copiedPart}
		_, err := upload.Publish(ctx, func(up backend.Upload, part backend.Part) (_ backend.Part, err error) {
			part.ETag, err = d.Store.CopyPart(ctx, from, up, part)
			return part, err
		})
		if !refusesCopy(err) {
			return err
		}
	}

	select {
	case d.Relays <- struct{}{}:
		defer func() { <-d.Relays }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	opts.NoCRC64 = false
	var buffer []byte
	var crc uint64
	upload := backend.Multipart{Store: d.Store, At: to, Options: opts}
	_, err = upload.Publish(ctx, func(up backend.Upload, part backend.Part) (backend.Part, error) {
		if buffer == nil {
			buffer = make([]byte, part.Size) // no part is larger than the first
		}
		data := buffer[:part.Size]
		resp, err := d.openVersion(ctx, from, part.Offset, part.Size)
		if err != nil {
			return part, err
		}
		_, err = io.ReadFull(resp.Body, data)
		_ = resp.Body.Close()
		if err != nil {
			return part, err
		}
		part.CRC64 = crc64nvme.Checksum(data)
		crc = backend.CombineCRC64(crc, part.CRC64, part.Size)
		isLast := part.Offset+part.Size == opts.Size
		crcDiffers := original.File.HasCRC64 && crc != original.File.CRC64
		if isLast && crcDiffers {
			return part, errcode.Errorf(errcode.Mismatch, "content does not match the object's stored checksum")
		}
		part.ETag, err = d.StorePart(ctx, up, part, data)
		return part, err
	})
	return err
}

// openVersion opens a byte range of the copy source, at the version identified by from.ETag.
func (d Duplicator) openVersion(ctx context.Context, from backend.CopySource, offset, length int64) (*backend.Response, error) {
	at := backend.At(from.URL)
	req := at.Request()
	req.Offset = offset
	req.Length = length
	if from.ETag != "" {
		req.Validator.ETag = `"` + from.ETag + `"`
	}
	return d.Store.Open(ctx, req)
}

// refusesCopy reports whether err may indicate that the server does not support the requested kind of copy.
func refusesCopy(err error) bool {
	invalid := errors.Is(err, storage.ErrInvalid) && !errors.Is(err, backend.ErrPathTaken)
	return invalid || errors.Is(err, storage.ErrUnsupported) || errors.Is(err, backend.ErrNotPermitted)
}
