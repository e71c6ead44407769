package sftp

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"godwit/internal/network"
	"godwit/transfer/errcode"
)

// errCrowded is the cause of a refusal that may be due to the other users of a session. The number of
// users has been lowered, so another attempt shows whether the server means it.
var errCrowded = errors.New("too many concurrent operations in SFTP session")

// caller sends the requests of one user of a session. The requests that have not been sent when its
// context ends are dropped.
type caller struct {
	*sessionLease
	ctx context.Context
	// timeout is how long the server may make no progress; see [mux.await].
	timeout time.Duration
}

// withTimeout returns a caller with another timeout.
func (r caller) withTimeout(timeout time.Duration) caller {
	r.timeout = timeout
	return r
}

// start sends a request without waiting for its response.
func (r caller) start(request packet) *call { return r.startPooled(request, nil) }

// startPooled is like start, for a request in a buffer of the session.
func (r caller) startPooled(request packet, pooled *[]byte) *call {
	c := &call{ctx: r.ctx, request: request, pooled: pooled, users: int(r.users.Load())}
	r.enqueue(c)
	return c
}

// startClose closes a handle, even if the context has ended.
func (r caller) startClose(handle string) *call {
	r.ctx = context.WithoutCancel(r.ctx)
	return r.start(newPacket(packetClose, handle))
}

// wait returns the content of a response of the wanted type. The error is io.EOF at the end of a file
// or a folder, and a *statusError for a refusal.
func (r caller) wait(c *call, want byte) (cryptobyte.String, error) {
	err := r.await(r.ctx, c, r.timeout)
	switch {
	case errors.Is(err, errStalled):
		network.ReportError(r.conn.client.socket, err)
	case err != nil:
	case c.response == packetStatus:
		err = statusOf(c, want)
	case c.response != want:
		err = errMalformed
	}
	if err != nil {
		return nil, r.fallBack(c, err)
	}
	return c.content, nil
}

// statusOf returns the error for a response that is a status.
func statusOf(c *call, want byte) error {
	in := c.content
	var code uint32
	switch {
	case !in.ReadUint32(&code), code == statusOK && want != packetStatus:
		return errMalformed
	case code == statusOK:
		return nil
	case code == statusEOF && (c.kind == packetRead || c.kind == packetReaddir):
		return io.EOF
	}
	status := &statusError{code: code}
	readString(&in, &status.text) // old servers send no text
	return status
}

// fallBack lets fewer users share the sessions of the account if sharing may be the cause of an error.
// It returns the error to report.
func (r caller) fallBack(c *call, err error) error {
	users := max(c.users, int(r.users.Load()))
	opens := c.kind == packetOpen || c.kind == packetOpendir
	transfers := c.kind == packetRead || c.kind == packetWrite || c.kind == packetReaddir
	// A lookup needs no handle, so other users are not why its path is missing. Repeating it alone in a session
	// would hold up those users for each new folder of an upload.
	absent := r.recognized && c.kind == packetStat && errors.Is(err, fs.ErrNotExist)
	if users > 1 && isRefusal(err) && !absent {
		r.refusedAmong.Store(int32(users))
	}
	switch {
	case users == 1:
	case errors.Is(err, errStalled):
		r.limitUsers(1) // one file may block all that follow it
	case transfers && errors.Is(err, fs.ErrPermission):
		return r.stopSharing()
	case opens && isFailure(err):
		r.limitUsers(users / 2)
		return tooManyUsers()
	}
	return err
}

// tooManyUsers returns the error to report for errCrowded.
func tooManyUsers() error {
	return &errcode.Error{Code: errcode.StatusRetry, Message: "server rejected concurrent requests", Err: errCrowded}
}

// status waits for a response that is only a status.
func (r caller) status(c *call) error {
	_, err := r.wait(c, packetStatus)
	return err
}

// do sends a request whose response is only a status, and waits for that.
func (r caller) do(request packet) error { return r.status(r.start(request)) }

// handle waits for the response to a request that opens a file or a folder.
func (r caller) handle(c *call) (handle string, err error) {
	in, err := r.wait(c, packetHandle)
	if err == nil && !readString(&in, &handle) {
		err = errMalformed
	}
	return handle, err
}

func (r caller) open(name string, flags uint32) (handle string, err error) {
	return r.handle(r.start(openPacket(name, flags)))
}

// attributes waits for the response to STAT, LSTAT or FSTAT.
func (r caller) attributes(c *call) (attributes, error) {
	in, err := r.wait(c, packetAttrs)
	if err != nil {
		return attributes{}, err
	}
	found, ok := parseAttributes(&in)
	if !ok {
		return attributes{}, errMalformed
	}
	return found, nil
}

// stat describes a path or a handle with a request of the given type.
func (r caller) stat(kind byte, name string) (attributes, error) {
	return r.attributes(r.start(newPacket(kind, name)))
}

// remove removes a file. Some servers give no reason if it is missing.
func (r caller) remove(name string) error {
	refusal := r.do(newPacket(packetRemove, name))
	if !isRefusal(refusal) || errors.Is(refusal, fs.ErrNotExist) {
		return refusal
	}
	if _, err := r.stat(packetLstat, name); optional(err) != nil || errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return refusal
}

// startWrite starts to write the next bytes of a reader at an offset.
func (r caller) startWrite(handle string, offset int64, content io.Reader, size int) (*call, error) {
	const numbers = 16 // two lengths and the offset
	buffer, pooled := r.buffer(headerSize + numbers + len(handle) + size)
	header := packetIn(buffer, packetWrite, handle).offset(offset).uint32(uint32(size))
	if _, err := io.ReadFull(content, buffer[len(header):]); err != nil {
		return nil, err
	}
	return r.startPooled(buffer, pooled), nil
}
