package objstore

import (
	"context"
	"io"
	"sync"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage"
)

// A request with a body times out if it makes no progress for partTimeout plus the time needed to send the body at
// slowestRate. The extra time is needed because network buffers may have absorbed the whole body.
const (
	partTimeout = time.Minute
	slowestRate = 64 << 10 // bytes per second
)

// Payload is a request body backed by a buffer that is reused afterwards.
type Payload struct {
	Data []byte
	// progressed is called as each chunk of Data is sent, and beforeEnd is called before the last chunk. Either may be
	// nil.
	progressed func()
	beforeEnd  func() error
	// readers counts the readers that the transport has not closed yet.
	readers sync.WaitGroup
}

// NewUpload returns a payload for data and a context for the request that sends it. The context's timeout is reset
// after each chunk, because many requests may share a slow network link. beforeEnd is CompleteOptions.BeforeEnd, and
// may be nil. The returned end function blocks until the transport has finished reading data.
func NewUpload(ctx context.Context, data []byte, beforeEnd func() error) (_ context.Context, p *Payload, end func()) {
	timeout := partTimeout + time.Duration(len(data)/slowestRate)*time.Second
	ctx, cancel := context.WithCancelCause(ctx)
	ctx, timer := hostgate.AfterFunc(ctx, timeout, func() { cancel(context.DeadlineExceeded) })
	p = &Payload{Data: data, progressed: func() { timer.Reset(timeout) }}
	if beforeEnd != nil {
		p.beforeEnd = func() error {
			if err := storage.CheckPrecondition(ctx); err != nil { // the request may have started minutes ago
				return err
			}
			return beforeEnd()
		}
	}
	return ctx, p, func() {
		p.Wait()
		timer.Stop()
		cancel(nil)
	}
}

// Reader returns a new request body, which must be closed.
func (p *Payload) Reader() io.ReadCloser {
	p.readers.Add(1)
	return &payloadReader{payload: p, unread: p.Data}
}

// Wait blocks until all readers are closed, after which the buffer can be reused.
func (p *Payload) Wait() { p.readers.Wait() }

// payloadReader is an in-memory request body that notifies its Payload when the transport closes it.
type payloadReader struct {
	payload *Payload
	unread  []byte
	once    sync.Once
}

// next returns the next chunk of at most n bytes.
func (p *payloadReader) next(n int) ([]byte, error) {
	if len(p.unread) == 0 {
		return nil, io.EOF
	}
	t := p.payload
	if n >= len(p.unread) && t.beforeEnd != nil {
		if err := t.beforeEnd(); err != nil {
			return nil, &WithheldError{err}
		}
	}
	if t.progressed != nil {
		t.progressed()
	}
	piece := p.unread[:min(n, len(p.unread))]
	p.unread = p.unread[len(piece):]
	return piece, nil
}

func (p *payloadReader) Read(b []byte) (int, error) {
	piece, err := p.next(len(b))
	return copy(b, piece), err
}

func (p *payloadReader) WriteTo(w io.Writer) (written int64, err error) {
	for len(p.unread) > 0 {
		piece, err := p.next(writePiece)
		if err != nil {
			return written, err
		}
		n, err := w.Write(piece)
		written += int64(n)
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (p *payloadReader) Close() error {
	p.once.Do(p.payload.readers.Done)
	return nil
}
