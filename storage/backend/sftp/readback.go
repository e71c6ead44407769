package sftp

import (
	"io"

	"godwit/storage/backend/fileserver"
)

func (c *uploadConn) Read(name string, from, to int64) (io.ReadCloser, error) {
	c.ahead = nil
	var file *reader
	err := c.call(c.client.transport.Config().StallTimeout, func(r caller) error {
		handle, err := r.open(name, openRead)
		file = newReader(r, handle, from, to+1, false)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &readBack{conn: c, file: file}, nil
}

// readBack reads a range of an uploaded file.
type readBack struct {
	conn *uploadConn
	file *reader
	// broken is true if Read returned a session error.
	broken bool
}

func (r *readBack) Read(p []byte) (int, error) {
	n, err := r.file.Read(p)
	if err != nil && !isRefusal(err) {
		r.file.noteFailure(err, r.file.from, r.file.at)
	}
	switch {
	case err == nil, isEnd(err):
		return n, err
	case isRefusal(err):
		return n, &fileserver.Refusal{Err: err}
	case r.broken:
		return n, err
	}
	r.broken = true
	r.conn.broken = true // the file stays open
	return n, r.conn.conclude(err)
}

func (r *readBack) Close() error {
	if r.broken {
		return nil
	}
	return r.conn.conclude(optional(r.file.closeAfter(r.file.file, r.file.outstanding())))
}
