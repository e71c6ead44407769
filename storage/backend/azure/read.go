package azure

import (
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
)

// Stat implements [backend.Backend].
func (b *Backend) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	ctx, o, err := b.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return backend.Info{}, err
	}
	info, err := o.stat(ctx)
	if err == nil {
		err = o.addCRC(ctx, &info)
	}
	if err != nil {
		return backend.Info{}, readError(err)
	}
	info.Validator = backend.ValidatorOf(info)
	return info, nil
}

// Open implements [backend.Backend].
func (b *Backend) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	ctx, o, err := b.permit(ctx, backend.Read, req.URL)
	if err != nil {
		return nil, err
	}
	body, info, err := o.open(ctx, req.Offset, req.Length)
	if err != nil {
		return nil, readError(err)
	}
	if req.Offset == 0 {
		if err := o.addCRC(hostgate.Nested(ctx), &info); err != nil {
			_ = body.Close() // nothing was read
			return nil, readError(err)
		}
	}
	return objstore.Response(ctx, req, info, body)
}

func (o object) head(ctx context.Context) (http.Header, error) {
	return retry(ctx, "stat", o.name, requestTimeout, func(ctx context.Context) error {
		return errorOf(o.api.GetProperties(ctx, nil))
	})
}

func (o object) stat(ctx context.Context) (backend.Info, error) {
	header, err := o.head(ctx)
	if err != nil {
		return backend.Info{}, err
	}
	info, err := parseInfo(o.name, header)
	info.ServerTime = objstore.ServerTime(header)
	if copyStateOf(header, info.Size).unfinished() {
		info.Size = content.UnknownSize
		info.Checksum = content.Checksum{}
	}
	return info, err
}

// statReadable is like stat, but fails if the blob has no usable content because another program's server-side copy
// into it has not completed.
func (o object) statReadable(ctx context.Context) (backend.Info, error) {
	header, err := o.head(ctx)
	if err != nil {
		return backend.Info{}, err
	}
	return parseReadable(o.name, header)
}

func parseReadable(name string, header http.Header) (backend.Info, error) {
	info, err := parseInfo(name, header)
	if err != nil {
		return backend.Info{}, err
	}
	return info, checkReadable(name, header, info.Size)
}

// open reads length bytes starting at offset, or to the end of the blob if length is negative.
func (o object) open(ctx context.Context, offset, length int64) (io.ReadCloser, backend.Info, error) {
	switch {
	case offset < 0:
		return nil, backend.Info{}, objstore.Invalid("open", o.name, "offset is negative")
	case length == 0:
		info, err := o.statReadable(ctx)
		return http.NoBody, info, err
	}
	opts := &blob.DownloadStreamOptions{Range: blob.HTTPRange{Offset: offset, Count: max(length, 0)}}
	var header http.Header
	get := func(ctx context.Context) (body io.ReadCloser, err error) {
		header, err = attempt(ctx, "open", o.name, nil, func(ctx context.Context) error {
			resp, err := o.api.DownloadStream(ctx, opts)
			body = resp.Body
			return err
		})
		return body, err
	}
	var stream *objstore.Stream
	err := objstore.Retry(ctx, func() (err error) {
		stream, err = objstore.Get(ctx, o.name, get)
		return err
	})
	stat := func(ctx context.Context, _ string) (backend.Info, error) { return o.statReadable(ctx) }
	if e, ok := errors.AsType[*responseError](err); ok && e.status == http.StatusRequestedRangeNotSatisfiable {
		return objstore.OpenEnd(ctx, o.name, offset, stat)
	}
	if err != nil {
		return nil, backend.Info{}, err
	}
	if header.Get("Content-Range") == "bytes 0--1/0" { // Azurite's response to a range of an empty blob
		header.Del("Content-Range")
	}
	info, err := parseReadable(o.name, header)
	if err == nil {
		info.Size, err = stream.Position(info, header.Get("Content-Range"), offset, length, stat)
	}
	if err != nil {
		_ = stream.Close() // discard the response
		return nil, backend.Info{}, err
	}
	return stream, info, nil
}

// addCRC computes the CRC-64 of a blob that godwit uploaded in blocks by combining the checksums encoded in its block
// IDs. Azure stores no checksum for such a blob, but it verified each block's checksum during the upload. Unlike
// metadata, block IDs cannot go stale when another tool replaces the content.
func (o object) addCRC(ctx context.Context, info *backend.Info) error {
	if info.Token == "" || info.Checksum.Algorithm != "" {
		return nil
	}
	list, err := o.blocks(ctx, blockblob.BlockListTypeCommitted)
	if errors.Is(err, storage.ErrUnavailable) {
		return err
	}
	if err != nil || content.BareTag(string(value(list.ETag))) != info.ETag {
		return nil
	}
	ids := blockIDs{token: info.Token}
	var size int64
	var crc uint64
	for _, block := range list.CommittedBlocks {
		part, ours := ids.parse(block)
		if !ours || part.Offset != size || part.ETag != sentTag(part.CRC64) {
			return nil
		}
		size += part.Size
		crc = backend.CombineCRC64(crc, part.CRC64, part.Size)
	}
	if size == info.Size {
		info.CRC64 = crc
		info.HasCRC64 = true
		info.Checksum = content.CRC64Checksum(crc)
	}
	return nil
}
