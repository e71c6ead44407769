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
	// isOnlyEvidence is set if the requests alone do not show that both sources have the same file.
	isOnlyEvidence bool
}

func (t *transferActor) overlapCheck(e transfer.Open) overlapCheck {
	if e.Offset == 0 || t.state.Overlap() == 0 {
		return overlapCheck{}
	}
	return overlapCheck{
		store:          t.store(),
		upload:         t.state.Gen.Upload,
		size:           t.state.Overlap(),
		end:            e.Offset,
		isOnlyEvidence: t.state.DependsOnOverlap(),
	}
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
	if o.isOnlyEvidence && isPadding(stored) {
		return transfer.OpenFailed{Err: backend.Changed("cannot verify that the new source has the same content")}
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

// isPadding reports whether data repeats one byte, as the unused areas of any two disk images do.
func isPadding(data []byte) bool { return len(data) == 0 || bytes.Count(data, data[:1]) == len(data) }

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
