package sftp

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/openssh"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

// account holds the settings that requests must have in common to share connections.
type account struct {
	// host, port and user come from the request. The SSH configuration in network may fill in missing values.
	host, port     string
	user, password string
	network        place.Network
}

func (c *Client) accountFor(req backend.Request, u *url.URL) account {
	to := account{host: u.Hostname(), port: u.Port(), network: req.Network}
	if name, password, ok := c.transport.Login(cmp.Or(req.Home, req.URL), req.Headers, u); ok && name != "" {
		to.user = name
		to.password = password
	}
	return to
}

// serverName identifies a server by the host and port in the request.
type serverName struct{ host, port string }

func (a account) server() serverName { return serverName{a.host, a.port} }

// timeout returns how long the server may take to accept a connection or to respond to a request.
func (a account) timeout() time.Duration { return cmp.Or(a.network.FirstByteTimeout, openTimeout) }

// connection is an SSH connection to a server, along with the connections to any jump hosts.
type connection struct {
	*ssh.Client
	// via is the previous jump host, or nil.
	via *connection
	// socket carries the connection to the first hop.
	socket net.Conn
}

// Close closes the connection and its jump host connections, outermost first, so that none blocks waiting for a
// response.
func (c *connection) Close() error {
	if c == nil {
		return nil
	}
	_ = c.via.Close()
	return c.Client.Close()
}

// hop is one server on the route to an account: a jump host or the destination.
type hop struct {
	openssh.Host
	account account
	// jump marks a jump host, which is never sent the password.
	jump bool
}

// connect connects to a server and logs in.
func (c *Client) connect(ctx context.Context, to account) (conn *connection, err error) {
	hops, err := c.route(to)
	if err != nil {
		return nil, err
	}
	err = c.transport.Logins.Connect(ctx, to, func() error {
		for _, h := range hops {
			next, err := c.connectHop(ctx, h, conn)
			if err != nil {
				_ = conn.Close()
				return h.describe(ctx, err)
			}
			conn = next
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// route returns the account's jump hosts, followed by its server.
func (c *Client) route(to account) (hops []hop, err error) {
	config, err := openssh.ParseConfig(to.network.SSHConfig)
	var route openssh.Route
	if err == nil {
		route, err = config.Route(openssh.Host{Name: to.host, Port: to.port, User: to.user})
	}
	if err != nil {
		return nil, errcode.Errorf(errcode.Network, "invalid SSH configuration: %v", err)
	}
	last := len(route.Hosts) - 1
	for i, host := range route.Hosts {
		if host.NamesFiles() && !c.config.Personal {
			return nil, errcode.Errorf(errcode.Network, "SSH configuration for a service must not refer to files; use --key and --host-key")
		}
		host.User = cmp.Or(host.User, c.config.User, route.Hosts[last].User)
		if host.User == "" {
			return nil, errcode.Errorf(errcode.Login, "SFTP requires a user name: sftp://NAME@HOST/PATH")
		}
		hops = append(hops, hop{Host: host, account: to, jump: i < last})
	}
	return hops, nil
}

// describe converts err to an *errcode.Error and, if h is a jump host, adds its address to the message.
func (h *hop) describe(ctx context.Context, err error) error {
	if panics.From(err) != nil {
		return err
	}
	e := network.Describe(ctx, err, h.Address())
	if h.jump {
		e.Message = "jump host " + h.Address() + ": " + e.Message
		e.Reason = errcode.AtJumpHost
	}
	return e
}

// connectHop connects to one server, through a jump host unless via is nil.
func (c *Client) connectHop(ctx context.Context, h hop, via *connection) (*connection, error) {
	ctx, cancel := context.WithCancel(ctx) // closes the agent connection
	defer cancel()
	config, err := h.algorithms()
	if err != nil {
		return nil, err
	}
	verifier, err := c.newVerifier(h, config.HostKeyAlgorithms)
	if err != nil {
		return nil, err
	}
	login, err := c.newLogin(ctx, h)
	if err != nil {
		return nil, err
	}
	config.User = h.User
	config.Auth = login.keyMethods()
	config.AuthCallback = login.passwordMethod
	config.HostKeyCallback = verifier.verify
	for {
		config.HostKeyAlgorithms = slices.Clone(verifier.algorithms)
		client, err := c.handshake(ctx, h, via, config)
		if err == nil {
			c.rememberLogin(h.account, login)
			return client, nil
		}
		if again, err := verifier.explain(err); !again {
			return nil, noteBusy(ctx, login, login.explain(explainAlgorithms(err)))
		}
	}
}

// noteBusy notifies the host limiter if a login failure suggests that the server has too many connections. It returns
// the error to report.
func noteBusy(ctx context.Context, l *login, err error) error {
	switch code := network.Describe(ctx, err, l.address).Code; {
	case code == errcode.StatusRetry:
		reportRefusal(ctx)
	case code == errcode.Reset && l.allowed == nil:
		reportRefusal(ctx)
		lost := errcode.Errorf(code, "connection to %s was lost before login; "+
			"the server may limit connections, so retry later", l.address)
		lost.Err = backend.ErrBusy
		return lost
	}
	return err
}

// reportRefusal notifies the host limiter that the server rejected a connection or channel.
func reportRefusal(ctx context.Context) { hostgate.Latest(ctx).Report(hostlimit.TooManyConnections) }

func (c *Client) handshake(ctx context.Context, h hop, via *connection, config *ssh.ClientConfig) (*connection, error) {
	wire, err := c.dial(ctx, h, via)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() {
		_ = via.Close()
		_ = wire.Close()
	}))
	secured, channels, requests, err := ssh.NewClientConn(wire, h.Address(), config)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = wire.Close()
		return nil, err
	}
	socket := network.Socket(wire)
	if via != nil {
		socket = via.socket
	}
	return &connection{Client: ssh.NewClient(secured, channels, requests), via: via, socket: socket}, nil
}

func (c *Client) dial(ctx context.Context, h hop, via *connection) (net.Conn, error) {
	address, err := c.transport.Admit(h.Address(), via != nil)
	if err != nil {
		return nil, err
	}
	if via == nil {
		return c.transport.Dial(ctx, h.account.network, address)
	}
	wire, err := via.DialContext(ctx, "tcp", address)
	if refusal, ok := errors.AsType[*ssh.OpenChannelError](err); ok {
		code := errcode.Connect
		if refusal.Reason == ssh.Prohibited || refusal.Reason == ssh.UnknownChannelType {
			code = errcode.Status
		}
		return nil, errcode.Errorf(code, "jump host failed to connect to %s: %s, %.200q", address, refusal.Reason, refusal.Message)
	}
	return wire, err
}
