package fetch

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// An object cannot be read from an object store until it is published. Clients that read a download in progress
// therefore get the data directly from the origin, each over its own connection, so that data is fetched twice.

const (
	// minRequest is the smallest number of bytes per request. It limits how many bytes are fetched
	// needlessly when a reader leaves.
	minRequest = 1 << 20
	// chunkSize is the maximum size of a single read. chunksAhead is the number of chunks buffered for each reader.
	chunkSize   = 64 << 10
	chunksAhead = 8
)

// directReaders tracks the readers that read directly from the origin. The zero value is ready to use.
type directReaders struct {
	mu      sync.Mutex
	readers map[string]*directReader
	ended   bool
	working sync.WaitGroup
}

// directReader holds a reader's connection to the origin.
type directReader struct {
	ctx   context.Context // canceled when the reader leaves
	leave context.CancelFunc
	// timer removes the reader after readerTimeout without a request.
	timer *time.Timer

	// reading is a semaphore that is held during a read. It guards the fields below.
	reading chan struct{}
	// chunks delivers the content starting at offset next, until the channel is closed. stop
	// cancels the request.
	chunks <-chan chunk
	next   int64
	stop   context.CancelFunc
	// notBefore is the earliest time to retry the origin after an error.
	notBefore time.Time
}

type chunk struct {
	data []byte
	err  *errcode.Error
}

// ReadDirect reads data at the requested offset directly from the origin, and returns it along with the content
// generation that it belongs to. data is empty if nothing arrived before ctx was done. gen is nil if this node is not
// fetching the transfer, or if the data can be read from the transfer's store, in which case the caller should use
// [Readers.Await].
func (r *Readers) ReadDirect(ctx context.Context, id string, w ReadRequest) (data []byte, gen *transfer.Generation) {
	s := r.fetcher(id)
	if s == nil || !s.buffered {
		return nil, nil
	}
	if d := s.direct.reader(s.run.ctx, w.Reader); d != nil && s.Gen.Validator.Strong() && w.Offset < s.Gen.Plan.Size {
		data = d.read(ctx, s, w)
	}
	if len(data) == 0 {
		select { // block, or the caller would retry immediately
		case <-ctx.Done():
		case <-s.done:
			return nil, nil
		}
	}
	return data, &s.Gen
}

// reader returns the named reader, creating it if necessary. It returns nil if there are too many readers.
func (d *directReaders) reader(ctx context.Context, name string) *directReader {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.readers[name]; r != nil {
		r.timer.Reset(readerTimeout)
		return r
	}
	if d.ended || len(d.readers) >= maxReaders {
		return nil
	}
	if d.readers == nil {
		d.readers = map[string]*directReader{}
	}
	r := &directReader{reading: make(chan struct{}, 1)}
	r.ctx, r.leave = context.WithCancel(ctx)
	r.timer = time.AfterFunc(readerTimeout, panics.Guard(ctx, func() { d.left(name) }))
	d.readers[name] = r
	return r
}

func (d *directReaders) count() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.readers)
}

// left removes a reader and closes its connection.
func (d *directReaders) left(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.readers[name]; r != nil {
		r.timer.Stop()
		r.leave()
		delete(d.readers, name)
	}
}

// end stops all readers and waits for them.
func (d *directReaders) end() {
	d.mu.Lock()
	d.ended = true
	for _, r := range d.readers {
		r.timer.Stop()
		r.leave()
	}
	d.mu.Unlock()
	d.working.Wait()
}

// begin runs work in a goroutine that is tracked for shutdown. It returns false if [directReaders.end] has already been
// called.
func (d *directReaders) begin(ctx context.Context, work func()) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.ended {
		d.working.Go(panics.Guard(ctx, work))
	}
	return !d.ended
}

// read waits for the next chunk. It returns nil if the context is done first or the origin returns an error.
func (r *directReader) read(ctx context.Context, f *fetcher, w ReadRequest) []byte {
	r.reading <- struct{}{}
	defer func() { <-r.reading }()
	for {
		continues := r.chunks != nil && r.next == w.Offset
		if !continues && !r.ask(f, w) {
			return nil
		}
		select {
		case c, ok := <-r.chunks:
			switch {
			case !ok: // the requested range is complete
				r.chunks = nil
			case c.err != nil:
				r.chunks = nil
				r.notBefore = time.Now().Add(max(retryDelay, c.err.RetryAfter))
				return nil
			default:
				r.next += int64(len(c.data))
				return c.data
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// ask sends a range request to the origin. It returns false if no request is currently allowed.
func (r *directReader) ask(f *fetcher, w ReadRequest) bool {
	if r.stop != nil {
		r.stop()
	}
	if r.ctx.Err() != nil || time.Now().Before(r.notBefore) {
		return false
	}
	ctx, stop := context.WithCancel(r.ctx)
	chunks := make(chan chunk, chunksAhead)
	r.chunks = chunks
	r.next = w.Offset
	r.stop = stop
	length := min(max(w.Ahead, minRequest), f.Gen.Plan.Size-w.Offset)
	return f.direct.begin(ctx, func() {
		defer stop()
		defer close(chunks)
		f.streamDirect(ctx, w.Offset, length, chunks)
	})
}

// streamDirect sends the origin's response in chunks.
func (f *fetcher) streamDirect(ctx context.Context, offset, length int64, chunks chan<- chunk) {
	deliver := func(c chunk) bool {
		select {
		case chunks <- c:
			return true
		case <-ctx.Done():
			return false
		}
	}
	send := func(m message) {
		select {
		case f.messages <- m:
		case <-ctx.Done():
		}
	}
	defer func() {
		if cause := panics.Recovered(recover()); cause != nil {
			send(panicked{cause})
		}
	}()
	resp, err := f.openAt(ctx, offset, length)
	if err != nil && err.Code == errcode.SourceChanged {
		send(changed{err})
	}
	if err != nil {
		deliver(chunk{err: err})
		return
	}
	defer func() { _ = resp.Body.Close() }()
	if err := f.checkStart(resp); err != nil {
		deliver(chunk{err: err})
		return
	}
	for {
		data := make([]byte, f.run.step(chunkSize, true))
		n, err := resp.Body.Read(data)
		f.run.wire.Add(int64(n))
		f.Received(int64(n))
		switch {
		case n > 0 && (f.run.wait(n, true, nil) != nil || !deliver(chunk{data: data[:n]})):
			return
		case errors.Is(err, io.EOF):
			return
		case err != nil:
			deliver(chunk{err: asError(err)})
			return
		}
	}
}
