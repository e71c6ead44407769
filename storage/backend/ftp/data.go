package ftp

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strconv"
	"time"

	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

// firstDialTimeout is the dial timeout for the first passive mode that is tried. It is needed because firewalls that do
// not understand EPSV silently drop packets to the data port.
const firstDialTimeout = 5 * time.Second

// dataConn is a data connection for a command that the server accepted.
type dataConn struct {
	net.Conn
	// accepted is the server's initial reply to the command that started the transfer.
	accepted *reply
}

// restartError is returned when the server rejects REST or the command that follows it.
type restartError struct{ error }

func (e restartError) Unwrap() error { return e.error }

// transfer opens a data connection and sends the command that uses it, starting at the given file offset. If the error
// contains a reply, the server rejected REST or the command. The caller must call finish.
func (c *conn) transfer(command, argument string, offset int64) (*dataConn, error) {
	wire, err := c.dialPassive()
	if err != nil {
		return nil, err
	}
	data := &dataConn{Conn: wire}
	if err = c.start(data, command, argument, offset); err == nil {
		return data, nil
	}
	_ = wire.Close() // nothing was transferred
	if offset > 0 && isRefusal(err) {
		err = restartError{err}
	}
	return nil, err
}

func (c *conn) start(data *dataConn, command, argument string, offset int64) (err error) {
	if offset > 0 {
		// Also accept a 2xx reply to REST, although the correct reply is 350.
		if _, err := c.optional("REST", strconv.FormatInt(offset, 10)); err != nil {
			return err
		}
		// Don't reuse the connection if the command fails, because the server might apply the REST offset to the next
		// transfer.
		defer func() { c.lost = c.lost || err != nil }()
	}
	if err := c.send(command, argument); err != nil {
		return err
	}
	if c.dataTLS != nil {
		// Do the TLS handshake in the background. Some servers wait for it before they reply, and others reply first.
		secured := tls.Client(data.Conn, c.dataTLS())
		data.Conn = secured
		panics.Go(c.ctx, func() { _ = secured.Handshake() }) // Read and Write return any handshake error
	}
	if data.accepted, err = c.receive(); err == nil && data.accepted.class() == intermediate {
		c.lost = true
		return data.accepted
	}
	return err
}

// dialPassive asks the server for a port, with EPSV or PASV, and connects to it.
func (c *conn) dialPassive() (net.Conn, error) {
	commands := c.quirks.passiveCommands()
	soon, cancel := context.WithTimeout(c.ctx, firstDialTimeout)
	defer cancel()
	wire, first := c.dialPort(soon, commands[0])
	if first == nil || c.lost || c.ctx.Err() != nil {
		return wire, passiveFailed(first)
	}
	timedOut := soon.Err() != nil
	wire, err := c.dialPort(c.ctx, commands[1])
	switch {
	case err == nil:
		c.quirks.pasvFirst.Store(commands[1] == "PASV")
		return wire, nil
	case !isRefusal(err):
	case timedOut:
		wire, err = c.dialPort(c.ctx, commands[0]) // retry the only supported command with the full timeout
	case !isPermanent(first):
		err = first
	}
	return wire, passiveFailed(err)
}

func (c *conn) dialPort(ctx context.Context, command string) (net.Conn, error) {
	r, err := c.optional(command, "")
	if err != nil {
		return nil, err
	}
	port := r.port()
	if port == 0 {
		return nil, r
	}
	return c.transport.DialBeside(ctx, c.account.network, c.wire, c.account.address, strconv.Itoa(port))
}

// passiveFailed converts a negative reply to EPSV or PASV so that it is not mistaken for an error about the file.
func passiveFailed(err error) error {
	switch class := codeOf(err) / 100; class {
	case 0:
		return err
	case transientFailure:
		return errcode.Errorf(errcode.StatusRetry, "data connection is temporarily unavailable: %v", err)
	case permanentFailure:
		if codeOf(err) == codeNotLoggedIn {
			return errcode.Errorf(errcode.Login, "server requires different credentials: %v", err)
		}
		return errcode.Errorf(errcode.Status, "server rejected passive mode (%v), and active mode is not supported", err)
	}
	return errcode.Errorf(errcode.Status, "server returned no valid port for the data connection: %v", err)
}

// finish closes a data connection, and returns an error unless the server confirms the transfer.
func (c *conn) finish(data *dataConn) (*reply, error) {
	_ = data.Close() // only the server's reply matters
	if data.accepted.class() == completed {
		return data.accepted, nil
	}
	r, err := c.final()
	if err == nil && r.class() != completed {
		err = r
	}
	if err != nil && !c.lost {
		c.inStep() // some servers send a second reply after an abort
	}
	return r, err
}

// aborted returns the error for a transfer that the server has not confirmed. Some servers send a
// permanent failure reply when the network fails, so such a reply is treated as permanent only if
// no content was transferred.
func aborted(err error, begun bool) error {
	r, ok := errors.AsType[*reply](err)
	switch {
	case !ok:
		return err
	case r.class() == permanentFailure && !begun:
		return errcode.Errorf(errcode.Status, "server rejected the transfer: %v", r)
	}
	return errcode.Errorf(errcode.Reset, "server aborted the transfer: %v", r)
}

// interruptWith interrupts reads and writes on d when ctx is done.
func (d *dataConn) interruptWith(ctx context.Context) {
	context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = d.SetDeadline(time.Unix(1, 0)) }))
}
