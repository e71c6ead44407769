package actorstest

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// readSize is the maximum number of bytes returned by a single read of a response body.
const readSize = 16 << 10

// body is a fake response body.
type body struct {
	ctx     context.Context
	source  *Source
	answer  Answer
	content webtest.Content
	// at and end are the current and final offsets in the content. sent is the number of bytes delivered so far.
	at, end, sent int64
	closing       sync.Once
}

func (b *body) Read(p []byte) (int, error) {
	if b.answer.PanicBody != "" {
		panic(b.answer.PanicBody)
	}
	if err := b.ctx.Err(); err != nil {
		return 0, canceled(err)
	}
	if b.at == b.end {
		return 0, io.EOF
	}
	n := min(int64(len(p)), b.end-b.at, readSize)
	if cut := b.answer.Cut; cut > 0 {
		if b.sent >= cut {
			return 0, b.broken()
		}
		n = min(n, cut-b.sent)
	}
	if rate := b.answer.Rate; rate > 0 {
		if err := pause(b.ctx, time.Duration(n)*time.Second/time.Duration(rate)); err != nil {
			return 0, canceled(err)
		}
	}
	if _, err := b.content.ReadAt(p[:n], b.at); err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	b.at += n
	b.sent += n
	b.source.mu.Lock()
	b.source.served += n
	b.source.mu.Unlock()
	return int(n), nil
}

// broken returns the error to report once Answer.Cut bytes have been delivered. If Answer.Stall is set, it first sleeps
// for that duration.
func (b *body) broken() error {
	if b.answer.Stall == 0 {
		return errcode.Errorf(errcode.Reset, "the connection was reset")
	}
	if err := pause(b.ctx, b.answer.Stall); err != nil {
		return canceled(err)
	}
	return errcode.Errorf(errcode.Stall, "no byte came in time")
}

func (b *body) Close() error {
	b.closing.Do(func() {
		b.source.mu.Lock()
		defer b.source.mu.Unlock()
		b.source.active--
	})
	return nil
}
