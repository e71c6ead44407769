package fetch

import (
	"bytes"
	"context"
	"errors"
	"io"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// comparedBytes is how many of the last stored bytes are compared with the source.
const comparedBytes = 64 << 10

// Prefixed is a source whose first bytes are in a store already. It reads them from there after
// Confirm has checked that they belong to the content.
type Prefixed struct {
	backend.Backend
	Store storage.ObjectStore
	Name  string
	// HasChecksum: a declared checksum will be checked in the end.
	HasChecksum bool

	// size is how many bytes are read from the store; answer is the source's response for the
	// whole content.
	size   int64
	answer backend.Response
}

// Confirm compares the end of the stored bytes with the source, if there are any after the offset
// of the request. It must be called before the first Open.
func (p *Prefixed) Confirm(ctx context.Context, req backend.Request) (bool, error) {
	info, err := p.Store.Stat(ctx, p.Name)
	if err != nil || info.Size <= req.Offset {
		return err == nil || storage.KindOf(err) == storage.ErrNotFound, nil
	}
	length := min(info.Size, comparedBytes)
	req.Whole, req.Offset, req.Length = false, info.Size-length, length
	answer, err := p.Backend.Open(ctx, req)
	if errors.Is(err, &errcode.Error{Code: errcode.Range}) {
		return false, nil // the content is shorter
	}
	if err != nil {
		return false, err
	}
	defer func() { _ = answer.Body.Close() }()
	resumable := answer.Ranges && (answer.Validator.Strong() || p.HasChecksum)
	if !resumable || answer.Offset != req.Offset || answer.Size < info.Size {
		return false, nil
	}
	theirs, err := io.ReadAll(io.LimitReader(answer.Body, length))
	if err != nil {
		return false, err
	}
	stored, _, err := p.Store.Open(ctx, p.Name, req.Offset)
	if err != nil {
		return false, err
	}
	defer func() { _ = stored.Close() }()
	ours, err := io.ReadAll(io.LimitReader(stored, length))
	if err != nil || !bytes.Equal(ours, theirs) {
		return false, err
	}
	p.size, p.answer = info.Size, *answer
	return true, nil
}

// Open implements [backend.Backend]. A response from the store ends with the stored bytes.
func (p *Prefixed) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	if req.Offset >= p.size {
		return p.Backend.Open(ctx, req)
	}
	stored, _, err := p.Store.Open(ctx, p.Name, req.Offset)
	if err != nil {
		return nil, err
	}
	answer := p.answer
	answer.Stored, answer.Offset, answer.Length = true, req.Offset, p.size-req.Offset
	if req.Length >= 0 {
		answer.Length = min(answer.Length, req.Length)
	}
	answer.Body = struct {
		io.Reader
		io.Closer
	}{io.LimitReader(stored, answer.Length), stored}
	return &answer, nil
}
