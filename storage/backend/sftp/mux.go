package sftp

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"godwit/internal/panics"
)

const (
	// maxPacket is the maximum size of a response in bytes.
	maxPacket = 4 << 20
	// headroom is the buffer space reserved for the packet fields that precede a data block.
	headroom = 512
)

var (
	// errLost does not wrap io.EOF, so that no reader mistakes it for the end of a file.
	errLost = fmt.Errorf("server closed the connection: %w", io.ErrUnexpectedEOF)
	// errStalled indicates that the server did not respond in time.
	errStalled = fmt.Errorf("server stopped responding: %w", os.ErrDeadlineExceeded)
)

// mux multiplexes requests from many goroutines over one SSH channel. Requests reach the server in the order they were
// started. Starting a request never blocks, and responses are received whether or not anyone is waiting for them, so no
// goroutine blocks another. Callers bound memory use by limiting the number of requests they start.
type mux struct {
	// block is the maximum number of data bytes in one message. buffers is a pool of buffers for messages of that size.
	block   int
	buffers sync.Pool
	// maxSent is the maximum number of in-flight requests.
	maxSent int

	mu sync.Mutex // guards the fields below
	// sendable is signaled when another request may be sent, or err is set.
	sendable sync.Cond
	// pending holds the requests that are waiting for a response, in order. pending[:sent] have been sent.
	pending []*call
	sent    int
	lastID  uint32
	// responses is the number of responses received.
	responses uint64
	// err is the reason the channel closed.
	err error
}

// call is a request and its response.
type call struct {
	// ctx is the request's context. The request is not sent if ctx is done.
	ctx  context.Context
	id   uint32
	kind byte
	// users is the number of operations that were sharing the session when the request was started.
	users int
	// request is nil once it has been sent. pooled is its buffer, if that came from the mux's pool.
	request packet
	pooled  *[]byte
	// progress is when the server last answered a request that was queued between the previous pending call and this
	// one. It shows that the server has not stalled while this call waits for its turn.
	progress time.Time

	// done is closed once the remaining fields are set. buffer backs content if it came from the mux's pool.
	done     chan struct{}
	err      error
	response byte
	content  cryptobyte.String
	buffer   *[]byte
}

func (c *call) isDone() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// readHeader reads a packet header. size is the number of bytes that follow.
func readHeader(r io.Reader) (kind byte, id uint32, size int, err error) {
	const counted = 5 // the type and the id
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, 0, 0, errLost
	}
	length := binary.BigEndian.Uint32(header[:])
	if length < counted || length > maxPacket {
		return 0, 0, 0, errMalformed
	}
	return header[4], binary.BigEndian.Uint32(header[5:]), int(length - counted), nil
}

// newMux returns a mux for a channel that has completed its handshake. Its goroutines exit when the channel closes.
func newMux(requests *bufio.Writer, responses io.Reader, block, maxSent int) *mux {
	m := &mux{block: block, maxSent: maxSent}
	m.sendable.L = &m.mu
	m.buffers.New = func() any { return new(make([]byte, block+headroom)) }
	run := func(loop func() error) {
		ctx := context.Background()
		panics.Go(ctx, func() { m.fail(panics.Call(ctx, loop)) })
	}
	run(func() error { return m.send(requests) })
	run(func() error { return m.receive(bufio.NewReader(responses)) })
	return m
}

// buffer returns a buffer of the given size. The caller passes pooled to recycle when done. pooled is nil if size is
// much smaller or larger than a block.
func (m *mux) buffer(size int) (buffer []byte, pooled *[]byte) {
	if size < m.block/2 || size > m.block+headroom {
		return make([]byte, size), nil
	}
	pooled = m.buffers.Get().(*[]byte)
	return (*pooled)[:size], pooled
}

func (m *mux) recycle(pooled *[]byte) {
	if pooled != nil {
		m.buffers.Put(pooled)
	}
}

// enqueue queues c for sending. c.ctx and c.request must be set.
func (m *mux) enqueue(c *call) {
	c.kind = c.request.kind()
	c.done = make(chan struct{})
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err != nil {
		c.err = m.err
		close(c.done)
		return
	}
	m.lastID++
	c.id = m.lastID
	binary.BigEndian.PutUint32(c.request, uint32(len(c.request)-4))
	binary.BigEndian.PutUint32(c.request[5:], c.id)
	m.pending = append(m.pending, c)
	m.sendable.Signal()
}

// send writes requests until the channel closes. Requests that are ready at the same time are batched into one SSH
// message, as far as they fit in w's buffer.
func (m *mux) send(w *bufio.Writer) error {
	for {
		request, pooled := m.next(w.Buffered() == 0)
		var err error
		switch {
		case request != nil:
			_, err = w.Write(request)
			m.recycle(pooled)
		case w.Buffered() > 0:
			err = w.Flush()
		default:
			return errLost
		}
		if err != nil {
			return errLost
		}
	}
}

// next returns the next request to send. It returns nil if the channel is closed, or if no request is ready and wait is
// false.
func (m *mux) next(wait bool) (request packet, pooled *[]byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.err == nil {
		if m.sent >= min(len(m.pending), m.maxSent) {
			if !wait {
				break
			}
			m.sendable.Wait()
			continue
		}
		c := m.pending[m.sent]
		c.err = c.ctx.Err()
		if c.err != nil {
			m.finish(m.sent, c.progress)
			continue
		}
		m.sent++
		request = c.request
		c.request = nil
		return request, c.pooled
	}
	return nil, nil
}

// finish completes and removes the pending call at index i. The caller must hold the lock.
func (m *mux) finish(i int, progress time.Time) {
	close(m.pending[i].done)
	m.pending = slices.Delete(m.pending, i, i+1)
	if i < len(m.pending) && progress.After(m.pending[i].progress) {
		m.pending[i].progress = progress
	}
}

// receive reads responses until the channel closes.
func (m *mux) receive(r io.Reader) error {
	for {
		kind, id, size, err := readHeader(r)
		if err != nil {
			return err
		}
		content, pooled := m.buffer(size)
		if _, err := io.ReadFull(r, content); err != nil {
			return errLost
		}
		if err := m.deliver(id, kind, content, pooled); err != nil {
			return err
		}
	}
}

func (m *mux) deliver(id uint32, kind byte, content cryptobyte.String, pooled *[]byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.pending[:m.sent], func(c *call) bool { return c.id == id })
	if i < 0 || (m.pending[i].kind == packetRead && len(content) > m.block+headroom) {
		return errMalformed
	}
	c := m.pending[i]
	c.response = kind
	c.content = content
	c.buffer = pooled
	m.finish(i, time.Now())
	m.sent--
	m.responses++
	if m.sent < len(m.pending) {
		m.sendable.Signal()
	}
	return nil
}

// fail makes all pending and future calls fail with err.
func (m *mux) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err != nil {
		return
	}
	m.err = err
	for _, c := range m.pending {
		c.err = err
		close(c.done)
	}
	m.pending = nil
	m.sent = 0
	m.sendable.Signal()
}

// state returns the number of responses so far, and whether more can arrive.
func (m *mux) state() (responses uint64, alive bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.responses, m.err == nil
}

// await waits for a call to complete. It returns errStalled if the timeout passes with no response to this call or to
// any call queued ahead of it. A timeout of 0 means no limit.
func (m *mux) await(ctx context.Context, c *call, timeout time.Duration) error {
	if c.isDone() {
		return c.err
	}
	var timer *time.Timer
	var expired <-chan time.Time
	if timeout > 0 {
		timer = time.NewTimer(timeout)
		defer timer.Stop()
		expired = timer.C
	}
	for {
		select {
		case <-c.done:
			return c.err
		case <-ctx.Done():
			return ctx.Err()
		case <-expired:
		}
		left := timeout - time.Since(m.lastProgress(c))
		if left <= 0 {
			return errStalled
		}
		timer.Reset(left)
	}
}

// lastProgress returns the last time a response arrived for c or for a call ahead of it.
func (m *mux) lastProgress(c *call) (last time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, earlier := range m.pending {
		if earlier.progress.After(last) {
			last = earlier.progress
		}
		if earlier == c {
			return last
		}
	}
	return time.Now()
}
