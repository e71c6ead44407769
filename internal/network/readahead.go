package network

import (
	"io"
	"sync"
)

const (
	// bulkSize is the buffer size for reading from a connection with a backlog, and for writing request bodies.
	bulkSize = 128 << 10
	// minBulkRead is the size of a full TLS record. A read that fills a buffer at least this large suggests a bulk
	// transfer.
	minBulkRead = 16 << 10
)

var bulkBuffers = sync.Pool{New: func() any { return new([bulkSize]byte) }}

// readAhead coalesces the small reads of crypto/tls, which reads one or two records at a time, into fewer system calls.
// It holds a buffer only while data arrives faster than it is read, so slow and idle connections use no memory. The
// zero value is ready to use.
type readAhead struct {
	mu sync.Mutex // held during a read
	// backlog is set if the last read from the connection filled its buffer, so more data is probably waiting.
	backlog bool
	// unread holds the bytes of buffer that have not been returned yet. err is returned after them.
	buffer *[bulkSize]byte
	unread []byte
	err    error
}

func (a *readAhead) read(conn io.Reader, p []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.buffer == nil {
		if !a.backlog || len(p) >= bulkSize/2 {
			n, err := conn.Read(p)
			a.backlog = n == len(p) && minBulkRead <= n && n < bulkSize/2
			return n, err
		}
		a.buffer = bulkBuffers.Get().(*[bulkSize]byte)
		n, err := conn.Read(a.buffer[:])
		a.backlog = n == bulkSize
		a.unread = a.buffer[:n]
		a.err = err
	}
	n := copy(p, a.unread)
	a.unread = a.unread[n:]
	if len(a.unread) > 0 {
		return n, nil
	}
	bulkBuffers.Put(a.buffer)
	a.buffer = nil
	a.unread = nil
	return n, a.err
}
