package sftp

import (
	"errors"
	"io"
	"slices"
	"time"

	"github.com/pkg/sftp"

	"godwit/storage/backend/fileserver"
)

// maxReadBack is the maximum number of bytes requested at a time for comparison.
const maxReadBack = 8 << 20

func (c *uploadConn) Read(name string, from, to int64) (io.ReadCloser, error) {
	r := &readBack{conn: c, at: from, end: to + 1}
	err := c.call(c.client.transport.Config().StallTimeout, func(s *session) (err error) {
		r.file, err = s.sftp.Open(name)
		return err
	})
	if err != nil {
		return nil, err
	}
	r.size = int64(c.session.block)
	return r, nil
}

// readBack reads the range [at, end) of an uploaded file.
type readBack struct {
	conn    *uploadConn
	file    *sftp.File
	at, end int64
	// size is how many bytes the next request asks for, and buffer receives them.
	size   int64
	buffer []byte
	// unread is the rest of the last response, and err is what follows it.
	unread []byte
	err    error
}

func (r *readBack) Read(p []byte) (int, error) {
	if len(r.unread) == 0 && r.err == nil {
		r.err = r.fill()
	}
	if len(r.unread) == 0 {
		return 0, r.err
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *readBack) fill() error {
	size := int(min(r.size, r.end-r.at))
	r.buffer = slices.Grow(r.buffer[:0], size)[:size]
	var n int
	var readErr error
	started := time.Now()
	err := r.conn.call(r.conn.client.transport.Config().StallTimeout, func(*session) error {
		n, readErr = r.file.ReadAt(r.buffer, r.at)
		if errors.Is(readErr, io.EOF) {
			return nil
		}
		return optional(readErr)
	})
	if err != nil {
		return err
	}
	r.unread = r.buffer[:n]
	r.at += int64(n)
	// Double the size only after a quick response. Large reads are pipelined, but on a slow link
	// they would look like a stall.
	if time.Since(started) < time.Second {
		r.size = min(2*r.size, maxReadBack)
	}
	switch {
	case readErr == nil:
		return nil
	case isRefusal(readErr):
		return &fileserver.Refusal{Err: readErr}
	}
	return io.EOF
}

// Close closes the file. The library reports some lost connections as the end of the file, but Close
// then fails.
func (r *readBack) Close() error {
	if r.conn.session == nil {
		return nil // Read has reported the loss
	}
	return r.conn.call(r.conn.client.transport.Config().StallTimeout, func(*session) error {
		return optional(r.file.Close())
	})
}
