package sftp

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"godwit/internal/network"
	"godwit/transfer/errcode"
)

// errCrowded is the cause of a failure that may be due to too many operations sharing a session. By the time it is
// returned, fewer are allowed per session, so the operation should be retried.
var errCrowded = errors.New("too many concurrent operations in SFTP session")

// caller sends requests in a session on behalf of a single operation. Requests that are still queued when its context
// is done are dropped.
type caller struct {
	*sessionLease
	ctx context.Context
	// timeout is how long the server may make no progress; see [mux.await].
	timeout time.Duration
}

// withTimeout returns a copy of r with a different timeout.
func (r caller) withTimeout(timeout time.Duration) caller {
	r.timeout = timeout
	return r
}

// start sends a request without waiting for its response.
func (r caller) start(request packet) *call { return r.startPooled(request, nil) }

// startPooled is like start, for a request that is stored in one of the session's pooled buffers.
func (r caller) startPooled(request packet, pooled *[]byte) *call {
	c := &call{ctx: r.ctx, request: request, pooled: pooled, users: int(r.users.Load())}
	r.enqueue(c)
	return c
}

// startClose sends a CLOSE request for handle, even if the context is done.
func (r caller) startClose(handle string) *call {
	r.ctx = context.WithoutCancel(r.ctx)
	return r.start(newPacket(packetClose, handle))
}

// wait waits for a response of type want and returns its content. The error is io.EOF at the end of a file or folder,
// and a *statusError if the server rejected the request.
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

// statusOf converts a STATUS response to an error.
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

// fallBack lowers the account's limit on concurrent operations per session if sharing the session may have caused err.
// It returns the error to report.
func (r caller) fallBack(c *call, err error) error {
	users := max(c.users, int(r.users.Load()))
	opens := c.kind == packetOpen || c.kind == packetOpendir
	transfers := slices.Contains([]byte{packetRead, packetWrite, packetReaddir}, c.kind)
	// STAT needs no handle, so a "not found" error can't be caused by sharing the session. Retrying it in an exclusive
	// session would stall other operations each time an upload creates a folder.
	absent := r.recognized && c.kind == packetStat && errors.Is(err, fs.ErrNotExist)
	if users > 1 && isRefusal(err) && !absent {
		r.refusedAmong.Store(int32(users))
	}
	switch {
	case users == 1:
	case errors.Is(err, errStalled):
		r.limitUsers(1) // one file may be blocking all later ones
	case transfers && errors.Is(err, fs.ErrPermission):
		return r.stopSharing()
	case opens && isFailure(err):
		r.limitUsers(users / 2)
		return tooManyUsers()
	}
	return err
}

// tooManyUsers returns a temporary error that wraps errCrowded, for a request that may have failed because too many
// operations shared its session.
func tooManyUsers() error {
	return &errcode.Error{Code: errcode.StatusRetry, Message: "server rejected concurrent requests", Err: errCrowded}
}

// status waits for a STATUS response.
func (r caller) status(c *call) error {
	_, err := r.wait(c, packetStatus)
	return err
}

// do sends a request and waits for its STATUS response.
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
	return r.handle(r.start(openPacket(name, flags, 0)))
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

// stat sends a STAT, LSTAT or FSTAT request for a path or handle, and returns the attributes.
func (r caller) stat(kind byte, name string) (attributes, error) {
	return r.attributes(r.start(newPacket(kind, name)))
}

// remove removes a file. Some servers return a generic failure for a missing file, so it then checks whether the file
// exists.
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

// startWrite reads size bytes from content and sends a WRITE request for them, without waiting for the response.
func (r caller) startWrite(handle string, offset int64, content io.Reader, size int) (*call, error) {
	const numbers = 16 // two lengths and the offset
	buffer, pooled := r.buffer(headerSize + numbers + len(handle) + size)
	header := packetIn(buffer, packetWrite, handle).offset(offset).uint32(uint32(size))
	if _, err := io.ReadFull(content, buffer[len(header):]); err != nil {
		return nil, err
	}
	return r.startPooled(buffer, pooled), nil
}
