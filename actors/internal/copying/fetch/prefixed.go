package fetch

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// comparedBytes is the number of bytes at the end of the stored data that are compared with the source.
const comparedBytes = 64 << 10

// Prefixed is a source whose first bytes have already been downloaded to a store. It reads those bytes from the store
// once Confirm has checked that they match the source.
type Prefixed struct {
	Source backend.Opener
	// Store holds the already downloaded prefix, at URL.
	Store backend.Backend
	URL   string
	// HasChecksum is true if the finished content will be verified against an expected checksum.
	HasChecksum bool
	// Owned is true if the finished download will overwrite the partial file. The source must then begin with the bytes
	// that the file already holds.
	Owned bool

	// size is the number of bytes to read from the store. answer is the source's response for the whole content.
	size   int64
	answer backend.Response
	// single is true if separate requests might return different versions of the content. In that case, a single
	// response must be used both to verify the stored prefix and to fetch the rest.
	single bool
}

// Confirm compares the tail of the stored bytes with the source, if they extend beyond req.Offset. It must be called
// before the first Open.
func (p *Prefixed) Confirm(ctx context.Context, req backend.Request) (bool, error) {
	info, err := p.Store.Stat(ctx, backend.At(p.URL))
	if err != nil || info.Size <= req.Offset {
		return err == nil || storage.KindOf(err) == storage.ErrNotFound, nil
	}
	length := min(info.Size, comparedBytes)
	req.Whole = false
	req.Offset = info.Size - length
	req.Length = length
	answer, err := p.Source.Open(ctx, req)
	if errcode.Has(err, errcode.Range) {
		return false, nil // the source is shorter than the stored prefix
	}
	if err != nil {
		return false, err
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.Size >= 0 && answer.Size < info.Size {
		return false, nil
	}
	if answer.Offset != req.Offset { // range ignored: compare during the full download
		if p.Owned {
			p.size = info.Size
			p.single = true
		}
		return p.Owned, nil
	}
	theirs, err := io.ReadAll(io.LimitReader(answer.Body, length))
	if err != nil {
		return false, err
	}
	stored, err := p.openStored(ctx, req.Offset)
	if err != nil {
		return false, err
	}
	defer func() { _ = stored.Close() }()
	ours, err := io.ReadAll(io.LimitReader(stored, length))
	if err != nil || !bytes.Equal(ours, theirs) {
		return false, err
	}
	p.size = info.Size
	p.answer = *answer
	verifiable := answer.Validator.Strong() || p.HasChecksum
	servesRanges := answer.Ranges && answer.Size >= 0
	p.single = !servesRanges || !verifiable
	return true, nil
}

// openStored opens the stored bytes at offset. Another program may still be appending to them.
func (p *Prefixed) openStored(ctx context.Context, offset int64) (io.ReadCloser, error) {
	req := backend.At(p.URL).Request()
	req.Offset = offset
	req.Growing = true
	resp, err := p.Store.Open(ctx, req)
	if errcode.Has(err, errcode.SourceMissing) || errcode.Has(err, errcode.SourceChanged) {
		// Replace the error, whose code would wrongly blame the source. The next attempt checks the partial file again.
		return nil, errcode.Errorf(errcode.Reset, "partial file was removed or truncated while it was being read")
	}
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// Open implements [backend.Opener]. A response served from the store stops at the end of the stored bytes.
func (p *Prefixed) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	if req.Offset >= p.size {
		return p.Source.Open(ctx, req)
	}
	if p.single {
		return p.openSingle(ctx, req)
	}
	stored, err := p.openStored(ctx, req.Offset)
	if err != nil {
		return nil, err
	}
	answer := p.answer
	answer.Stored = true
	answer.Offset = req.Offset
	answer.Length = p.size - req.Offset
	if req.Length >= 0 {
		answer.Length = min(answer.Length, req.Length)
	}
	answer.Body = readCloser{Reader: io.LimitReader(stored, answer.Length), Closer: stored}
	return &answer, nil
}

// openSingle returns the whole content by joining the stored bytes with a source response that overlaps their tail.
func (p *Prefixed) openSingle(ctx context.Context, req backend.Request) (*backend.Response, error) {
	req.Whole = false
	req.Offset = max(0, p.size-comparedBytes)
	req.Length = content.UnknownSize
	answer, err := p.Source.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	stored, err := p.openStored(ctx, 0)
	if err != nil {
		_ = answer.Body.Close()
		return nil, err
	}
	answer.Body = &overlapped{response: answer, source: answer.Body, stored: stored, start: answer.Offset, end: p.size}
	answer.Stored = true
	answer.Offset = 0
	answer.Length = answer.Size
	answer.Ranges = false
	return answer, nil
}

// overlapped reads from the stored data up to offset start, and from the source after that. Between start and end, it
// verifies that the source matches the stored data.
type overlapped struct {
	response       *backend.Response
	source, stored io.ReadCloser
	at, start, end int64
	ours           []byte
}

// Read implements io.Reader.
func (o *overlapped) Read(p []byte) (n int, err error) {
	defer func() { o.at += int64(n) }()
	o.response.Stored = o.at < o.start
	switch {
	case o.response.Stored:
		if n, err = io.ReadFull(o.stored, p[:min(int64(len(p)), o.start-o.at)]); err != nil {
			return 0, errNotTheBeginning()
		}
		return n, nil
	case o.at >= o.end:
		return o.source.Read(p)
	}
	n, err = o.source.Read(p[:min(int64(len(p)), o.end-o.at)])
	o.ours = slices.Grow(o.ours[:0], n)[:n]
	_, unreadable := io.ReadFull(o.stored, o.ours)
	differs := unreadable != nil || !bytes.Equal(o.ours, p[:n])
	endsEarly := err == io.EOF && o.at+int64(n) < o.end //nolint:errorlint // a wrapped EOF is a broken connection
	if differs || endsEarly {
		return 0, errNotTheBeginning()
	}
	return n, err
}

// Close implements io.Closer.
func (o *overlapped) Close() error { return errors.Join(o.source.Close(), o.stored.Close()) }

func errNotTheBeginning() error {
	return errcode.Errorf(errcode.DestExists, "existing file does not match the start of the source")
}
