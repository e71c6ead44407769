package ftp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/jlaffaye/ftp"

	"godwit/internal/network"
	"godwit/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
)

const (
	// maxIdle is how many connections are kept for an account.
	maxIdle = 16
	// explicitPort is where TLS begins after a greeting.
	explicitPort = "21"
)

// account is what requests must have in common to share connections.
type account struct {
	scheme string
	// host has no port, address has one.
	host, address  string
	user, password string
	network        remote.Network
	// noMLSD is set to list folders on a server that offers MLSD but refuses it.
	noMLSD bool
}

func (c *Client) accountFor(req backend.Request, u *url.URL) account {
	port := cmp.Or(u.Port(), strconv.Itoa(locator.SchemeNamed(u.Scheme).Port))
	to := account{
		scheme: u.Scheme, host: u.Hostname(), address: net.JoinHostPort(u.Hostname(), port),
		user: "anonymous", password: "anonymous@", network: req.Network,
	}
	if name, password, ok := c.transports[u.Scheme].Login(cmp.Or(req.Home, req.URL), req.Headers, u); ok && name != "" {
		to.user, to.password = name, password
	}
	return to
}

// conn is a connection for one file at a time.
type conn struct {
	account account
	ftp     *ftp.ServerConn
	dialer  *dialer
	// announced is the size in the last reply to RETR.
	announced *announcement
	// lost: it is of no more use.
	lost bool
	// idle ends it when nobody takes it.
	idle *time.Timer
}

// within bounds what is said on the connection until the returned function is called.
func (c *conn) within(ctx context.Context) (done func()) {
	control := c.dialer.control
	c.dialer.ctx = ctx
	deadline, _ := ctx.Deadline()
	_ = control.SetDeadline(deadline) // it fails where everything else will
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = control.SetDeadline(time.Unix(1, 0)) }))
	return func() {
		if !stop() {
			c.lost = true
		}
		_ = control.SetDeadline(time.Time{})
	}
}

// note remembers whether an error leaves the connection of use.
func (c *conn) note(err error) {
	c.lost = c.lost || err != nil && codeOf(err) == 0 || codeOf(err) == ftp.StatusNotAvailable
}

// stat asks for the size and the modification time of a file. Refusal is the server's last negative
// reply, which leaves that value unknown; err is a failure of the connection.
func (c *conn) stat(path string) (found fileserver.File, refusal, err error) {
	found = fileserver.UnknownFile
	// ask reports whether a command has returned a value. A reply that cannot be parsed has none.
	ask := func(failure error) bool {
		var number *strconv.NumError
		var date *time.ParseError
		if failure == nil || errors.As(failure, &number) || errors.As(failure, &date) {
			return failure == nil
		}
		if c.note(failure); c.lost {
			err = failure
		} else {
			refusal = failure
		}
		return false
	}
	if size, failure := c.ftp.FileSize(path); ask(failure) && size >= 0 {
		found.Size = size
	}
	if err == nil && c.ftp.IsGetTimeSupported() {
		if modified, failure := c.ftp.GetTime(path); ask(failure) {
			found.Modified = modified
		}
	}
	return found, refusal, err
}

// retrieve opens the data connection for a file from an offset on.
func (c *conn) retrieve(path string, offset int64) (*ftp.Response, error) {
	c.announced.size = 0
	data, err := c.ftp.RetrFrom(path, uint64(offset))
	c.note(err)
	// If the server has accepted REST and refused RETR, the offset may hold for the next file.
	c.lost = c.lost || err != nil && offset > 0
	return data, err
}

// finish closes a data connection, and returns an error unless the server confirms the transfer.
func (c *conn) finish(data *ftp.Response) error {
	err := data.Close()
	if err == nil || codeOf(err)/100 == 2 { // RFC 959 allows 250 as well as 226
		return nil
	}
	// Some servers send a second reply after an abort. The connection is kept only if commands and
	// replies are still in step.
	if codeOf(err) == ftp.StatusNotAvailable || c.ftp.NoOp() != nil {
		c.lost = true
		return err
	}
	if codeOf(err) == 0 && !errors.As(err, new(textproto.ProtocolError)) {
		return nil // closing the data connection has failed, but the reply was 226
	}
	return err
}

// take returns a connection that was kept, nil if there is none.
func (c *Client) take(to account) *conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := len(c.idle[to]); n > 0; n-- {
		on := c.idle[to][n-1]
		c.idle[to] = c.idle[to][:n-1]
		if on.idle.Stop() {
			return on
		}
	}
	delete(c.idle, to)
	return nil
}

// give keeps a connection for the next file, if it is of use.
func (c *Client) give(on *conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if on.lost || len(c.idle[on.account]) >= maxIdle {
		_ = on.dialer.control.Close()
		return
	}
	idle := c.transports[on.account.scheme].Config().IdleTimeout
	on.idle = time.AfterFunc(idle, panics.Guard(context.Background(), func() { _ = on.dialer.control.Close() }))
	c.idle[on.account] = append(c.idle[on.account], on)
}

// Close drops the connections that are idle. Bodies that are open stay open.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, kept := range c.idle {
		for _, on := range kept {
			on.idle.Stop()
			_ = on.dialer.control.Close()
		}
	}
	clear(c.idle)
}

// dialer makes the connections of a conn, the control connection first.
type dialer struct {
	transport *network.Transport
	account   account
	// ctx is that of whoever uses the conn now: package ftp knows none.
	ctx     context.Context
	control net.Conn
	// release ends the bond between ctx and control while they log in.
	release func() bool
	// tls is nil without it; explicit: the control connection begins without it.
	tls      *tls.Config
	explicit bool
	// divert, if not nil, wraps each data connection.
	divert func(net.Conn) net.Conn
}

// dial has the signature that package ftp wants.
func (d *dialer) dial(_, address string) (net.Conn, error) {
	if d.control == nil {
		wire, err := d.transport.Dial(d.ctx, d.account.network, address)
		if err != nil {
			return nil, err
		}
		d.control = wire
		d.release = context.AfterFunc(d.ctx, panics.Guard(d.ctx, func() { _ = wire.Close() }))
		if d.tls == nil || d.explicit {
			return wire, nil
		}
		secured := tls.Client(wire, d.tls)
		return secured, secured.HandshakeContext(d.ctx)
	}
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	wire, err := d.transport.DialBeside(d.ctx, d.account.network, d.control, d.account.address, port)
	if err != nil {
		return nil, err
	}
	if d.tls != nil {
		// Some servers begin the handshake only after the command.
		wire = tls.Client(wire, d.tls)
	}
	if d.divert != nil {
		wire = d.divert(wire)
	}
	return wire, nil
}

// connect connects to a server and logs in. Ftps says nothing of when TLS begins: at once,
// unless the port is that of ftp or the server greets first.
func (c *Client) connect(ctx context.Context, to account) (*conn, error) {
	explicit := strings.HasSuffix(to.address, ":"+explicitPort)
	on, err := c.connectBy(ctx, to, explicit)
	var greeting tls.RecordHeaderError
	if !explicit && errors.As(err, &greeting) {
		return c.connectBy(ctx, to, true)
	}
	return on, err
}

func (c *Client) connectBy(ctx context.Context, to account, explicit bool) (*conn, error) {
	d := &dialer{transport: c.transports[to.scheme], account: to, ctx: ctx, explicit: explicit}
	announced := &announcement{}
	options := []ftp.DialOption{ftp.DialWithDialFunc(d.dial), ftp.DialWithDebugOutput(announced), ftp.DialWithDisabledMLSD(to.noMLSD)}
	if locator.SchemeNamed(to.scheme).TLS {
		var err error
		if d.tls, err = d.transport.TLS(to.network, to.host); err != nil {
			return nil, err
		}
		// Some servers send data only in the session of the control connection.
		d.tls.ClientSessionCache = tls.NewLRUClientSessionCache(0)
		if explicit {
			options = append(options, ftp.DialWithExplicitTLS(d.tls))
		} else {
			options = append(options, ftp.DialWithTLS(d.tls))
		}
	}
	session, err := ftp.Dial(to.address, options...)
	if err == nil {
		err = typed(session.Login(to.user, to.password))
	} else if explicit && d.tls != nil && codeOf(err) >= 500 {
		err = errcode.Errorf(errcode.Status, "the server offers no TLS on this port (%d)", codeOf(err))
	}
	if d.release != nil && !d.release() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		if d.control != nil {
			_ = d.control.Close()
		}
		return nil, unauthorized(err, to)
	}
	return &conn{account: to, ftp: session, dialer: d, announced: announced}, nil
}

// typed gives a type to the refusal of a user name, which package ftp reports as text. With
// explicit TLS, sending the name starts the handshake, whose errors are no refusal.
func typed(err error) error {
	var network net.Error
	if err == nil || codeOf(err) != 0 || errors.As(err, &network) || errors.Is(err, io.EOF) {
		return err
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) || strings.HasPrefix(err.Error(), "tls: ") {
		return err
	}
	return &textproto.Error{Code: ftp.StatusNotLoggedIn, Msg: err.Error()}
}

// unauthorized says why nobody is logged in.
func unauthorized(err error, to account) error {
	code := codeOf(err)
	text := strings.ToLower(err.Error())
	switch {
	case code == 0:
		return err
	case code < 500, strings.Contains(text, "too many"), strings.Contains(text, "maximum"):
		return errcode.Errorf(errcode.StatusRetry, "the server takes no more connections now (%d)", code)
	case !locator.SchemeNamed(to.scheme).TLS && (code == ftp.StatusNotLoggedIn || code == ftp.StatusFileUnavailable):
		return errcode.Errorf(errcode.Login, "the server does not let %s in (%d); some want ftps://", to.user, code)
	case code == ftp.StatusNotLoggedIn:
		return errcode.Errorf(errcode.Login, "the server does not let %s in (%d)", to.user, code)
	}
	return errcode.Errorf(errcode.Status, "the server refuses to serve (%d)", code)
}
