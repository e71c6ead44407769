package fetch

import (
	"bytes"
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// startSize is the number of bytes at the start of a response that are compared with the beginning of the file.
const startSize = 512

// Some servers answer every range request with the beginning of the file, even though their headers claim the requested
// range. The fetcher remembers the file's first bytes to detect this.

// readStart reads the first bytes of the file from the store, if they are already there.
func (f *fetcher) readStart(ctx context.Context) {
	if !f.Gen.Resumable || f.buffered {
		return
	}
	if !f.Gen.Ledger.Has(1) && f.Gen.Ledger.Beginning(1).Size < startSize {
		return
	}
	body, err := f.Store.ReadBack(ctx, backend.Upload(f.Gen.Upload), startSize)
	if err != nil {
		return // the next use of the store reports the error
	}
	defer func() { _ = body.Close() }()
	start := make([]byte, startSize)
	if _, err := io.ReadFull(body, start); err == nil {
		f.setFirstBytes(start)
	}
}

// setFirstBytes remembers the first bytes of the file. It skips repetitive data, since later parts could then
// legitimately start with the same bytes.
func (f *fetcher) setFirstBytes(start []byte) {
	if !bytes.Contains(start[1:], start[:startSize/8]) {
		f.firstBytes.Store(&start)
	}
}

// checkStart rejects a response that contains the beginning of the file even though a later range was requested.
func (f *fetcher) checkStart(resp *backend.Response) *errcode.Error {
	if resp == nil || resp.Exact || !f.Gen.Resumable {
		return nil
	}
	body := resp.Body
	head := make([]byte, startSize)
	f.run.AwaitSource(1)
	n, err := io.ReadFull(body, head)
	f.run.AwaitSource(-1)
	resp.Body = readCloser{Reader: io.MultiReader(bytes.NewReader(head[:n]), body), Closer: body}
	start := f.firstBytes.Load()
	switch {
	case err != nil: // the next read returns the error again
	case resp.Offset == 0:
		f.setFirstBytes(head)
	case start != nil && bytes.Equal(*start, head):
		return errcode.Errorf(errcode.Range, "server sent the start of the file instead of the range starting at byte %d", resp.Offset)
	}
	return nil
}

// readCloser is a response body that is read through another reader.
type readCloser struct {
	io.Reader
	io.Closer
}
