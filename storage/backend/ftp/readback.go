package ftp

import (
	"context"
	"io"
	"net/http"

	"godwit/transfer/errcode"
)

func (c *uploadConn) Read(name string, from, to int64) (io.ReadCloser, error) {
	if from == to {
		return http.NoBody, nil
	}
	r := &readBack{owner: c, left: to - from}
	err := c.call(func() (err error) {
		r.data, err = c.openData("RETR", name, from)
		return asRefusal(err)
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// readBack is a reader for verifying an uploaded file. left is the number of bytes still expected.
type readBack struct {
	owner *uploadConn
	data  *dataConn
	left  int64
}

// Read fails if the data ends early, because EOF is indistinguishable from a broken connection.
func (r *readBack) Read(p []byte) (int, error) {
	c := r.owner
	c.dog.Allow(c.conn.transport.Config().StallTimeout)
	defer c.dog.Suspend()
	n, err := r.data.Read(p)
	r.left -= int64(n)
	switch {
	case err == nil:
		return n, nil
	case r.left <= 0:
		return n, io.EOF
	case c.dog.Context.Err() != nil:
		return n, context.Cause(c.dog.Context)
	}
	return n, errcode.Errorf(errcode.Reset, "connection lost while reading the file back")
}

// Close aborts the transfer. Some servers respond by closing the control connection, so Close returns that connection
// to the pool, where it is checked before its next use.
func (r *readBack) Close() error {
	c := r.owner
	c.dog.Allow(confirmTimeout)
	_, _ = c.conn.finish(r.data) // the data was already compared, so ignore the reply
	c.release()
	return nil
}
