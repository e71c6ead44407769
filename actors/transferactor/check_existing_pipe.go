package transferactor

import (
	"bytes"
	"context"
	"io"

	"godwit/actors/internal/copying/fetch"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// compareBlock is the number of bytes of a pipe that are compared with the response to one request.
const compareBlock = 8 << 20

// findCopyOfPipe is like [filemove.FindCopy] for a source that can be read only once. It consumes the source up to the
// first block that differs from the existing object.
func (k *keptCheck) findCopyOfPipe(ctx context.Context, spec *request.Spec) (*filemove.Proof, error) {
	store := k.stores.DestinationStore(spec)
	there, err := store.Stat(ctx, k.at)
	if err != nil {
		return nil, err
	}
	pipe, err := k.spool.OpenPipe(ctx, backend.Request{URL: spec.Source.URL()})
	if err != nil {
		return nil, err
	}
	input := filecopy.NewReader(pipe.Body, there.Size)
	for _, sum := range spec.Checksums() {
		input.Expect(sum)
	}
	req := k.at.Request()
	req.Size = there.Size
	req.Validator = there.Validator
	err = k.matchBlocks(ctx, input, store, req)
	if errcode.Has(err, errcode.SourceChanged) {
		return nil, errcode.Errorf(errcode.DestExists, "%s exists with different content", k.at.Redacted())
	} else if err != nil {
		return nil, err
	}
	return &filemove.Proof{Source: backend.Info{Size: there.Size}, Copy: there}, nil
}

// matchBlocks fails with source.changed if input differs from the object that req requests. It sends a request for each
// block, because a connection would not survive a long pause in the input. It retries the request itself, because
// another attempt of the transfer could not read the block again.
func (k *keptCheck) matchBlocks(ctx context.Context, input io.Reader, store backend.Opener, req backend.Request) error {
	for {
		block, err := io.ReadAll(io.LimitReader(input, compareBlock))
		if err != nil || len(block) == 0 {
			return err
		}
		req.Length = int64(len(block))
		policy := fetch.PartRetryPolicy(k.spec.Retries, k.spec.RetryFor)
		stored, err := retry.Get(ctx, policy, func() ([]byte, error) { return readRange(ctx, store, req) })
		if err != nil {
			return err
		}
		if !bytes.Equal(block, stored) {
			return errcode.Errorf(errcode.SourceChanged, "content differs")
		}
		req.Offset += req.Length
	}
}

func readRange(ctx context.Context, store backend.Opener, req backend.Request) ([]byte, error) {
	resp, err := store.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	return io.ReadAll(io.LimitReader(resp.Body, req.Length))
}
