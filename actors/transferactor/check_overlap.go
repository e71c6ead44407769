package transferactor

import (
	"bytes"
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/transfer"
)

// overlapCheck compares the last stored bytes with a source that replaced the one that they came from. They are part of
// the request for the rest of the file, because a link may be valid for only one request.
type overlapCheck struct {
	store  backend.PartWriter
	upload transfer.UploadRef
	// size is the number of bytes to compare, and end is the offset after them.
	size, end int64
}

func (t *transferActor) overlapCheck(e transfer.Open) overlapCheck {
	if e.Offset == 0 || t.state.Overlap() == 0 {
		return overlapCheck{}
	}
	return overlapCheck{store: t.store(), upload: t.state.Gen.Upload, size: t.state.Overlap(), end: e.Offset}
}

// consume reads the overlapping bytes from resp. It returns nil if they equal the stored ones.
func (o overlapCheck) consume(ctx context.Context, resp *backend.Response) transfer.Event {
	if o.size == 0 || resp.Offset != o.end-o.size { // the server ignored the range, so the download starts over
		return nil
	}
	stored, err := o.readStored(ctx)
	if err != nil {
		return storeFailed(err)
	}
	received := make([]byte, o.size)
	if _, err := io.ReadFull(resp.Body, received); err != nil {
		return transfer.OpenFailed{Err: backend.AsError(err)}
	}
	if !bytes.Equal(received, stored) {
		return transfer.OpenFailed{Err: backend.Changed("new source has different content")}
	}
	resp.Offset = o.end
	if resp.Length > 0 {
		resp.Length -= o.size
	}
	return nil
}

func (o overlapCheck) readStored(ctx context.Context) ([]byte, error) {
	body, err := o.store.ReadBack(ctx, backend.Upload(o.upload), o.end)
	if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }()
	if err := backend.Skip(body, o.end-o.size); err != nil {
		return nil, err
	}
	return io.ReadAll(body)
}
