package network

import (
	"io"
	"sync"
)

const (
	// readAheadSize is the number of bytes that are read at once from a connection that has a backlog.
	readAheadSize = 128 << 10
	// minBulkRead is the smallest read that suggests bulk data if it fills its buffer: a full TLS record.
	minBulkRead = 16 << 10
)

var readAheadBuffers = sync.Pool{New: func() any { return new([readAheadSize]byte) }}

// readAhead combines the small reads of crypto/tls, which asks for one or two records at a time, into
// fewer system calls. It holds a buffer only while bytes arrive faster than they are read, so slow and
// idle connections need no memory. The zero value is ready.
type readAhead struct {
	mu sync.Mutex // held during a read
	// backlog reports that the last read from the connection filled its buffer.
	backlog bool
	// unread holds the bytes of buffer that have not been returned yet. err is returned after them.
	buffer *[readAheadSize]byte
	unread []byte
	err    error
}

func (a *readAhead) read(conn io.Reader, p []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.buffer == nil {
		if !a.backlog || len(p) >= readAheadSize/2 {
			n, err := conn.Read(p)
			a.backlog = n == len(p) && minBulkRead <= n && n < readAheadSize/2
			return n, err
		}
		a.buffer = readAheadBuffers.Get().(*[readAheadSize]byte)
		n, err := conn.Read(a.buffer[:])
		a.backlog = n == readAheadSize
		a.unread = a.buffer[:n]
		a.err = err
	}
	n := copy(p, a.unread)
	a.unread = a.unread[n:]
	if len(a.unread) > 0 {
		return n, nil
	}
	readAheadBuffers.Put(a.buffer)
	a.buffer = nil
	a.unread = nil
	return n, a.err
}
