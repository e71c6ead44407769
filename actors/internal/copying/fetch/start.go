package fetch

import (
	"bytes"
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// startSize is how many bytes of a response are compared with the start of the content.
const startSize = 512

// Some servers respond to every range request with the first bytes of the content, while their
// headers claim the requested range. The start of the content is kept to detect this.

// readStart reads the start of the content if it is stored already.
func (f *fetcher) readStart(ctx context.Context) {
	if !f.Gen.Resumable || f.buffered || (!f.Gen.Ledger.Has(1) && f.Gen.Ledger.Beginning(1).Size < startSize) {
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

// setFirstBytes keeps the start of the content, unless those bytes are repetitive, in which case
// later parts may legitimately start the same way.
func (f *fetcher) setFirstBytes(start []byte) {
	if !bytes.Contains(start[1:], start[:startSize/8]) {
		f.firstBytes.Store(&start)
	}
}

// checkStart rejects a response that begins with the start of the content although a later range
// was requested.
func (f *fetcher) checkStart(resp *backend.Response) *errcode.Error {
	if resp == nil || resp.Exact || !f.Gen.Resumable {
		return nil
	}
	body := resp.Body
	head := make([]byte, startSize)
	f.run.AwaitSource(1)
	n, err := io.ReadFull(body, head)
	f.run.AwaitSource(-1)
	resp.Body = peeked{Reader: io.MultiReader(bytes.NewReader(head[:n]), body), Closer: body}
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

// peeked is a body whose first bytes were read in advance.
type peeked struct {
	io.Reader
	io.Closer
}
