package sftp

import (
	"cmp"
	"context"
	"net"
	"net/url"

	"golang.org/x/crypto/ssh"

	"godwit/panics"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/remote"
)

// account is what requests must have in common to share connections.
type account struct {
	// address has a port.
	address        string
	user, password string
	network        remote.Network
}

func (c *Client) accountFor(req backend.Request, u *url.URL) account {
	to := account{address: u.Host, network: req.Network, user: c.config.User}
	if u.Port() == "" {
		to.address = net.JoinHostPort(u.Hostname(), "22")
	}
	if name, password, ok := c.transport.Login(cmp.Or(req.Home, req.URL), req.Headers, u); ok && name != "" {
		to.user, to.password = name, password
	}
	return to
}

// connect connects to a server and logs in.
func (c *Client) connect(ctx context.Context, to account) (*ssh.Client, error) {
	if to.user == "" {
		return nil, errcode.Errorf(errcode.Login, "SFTP needs a user name: sftp://NAME@HOST/PATH")
	}
	config := &ssh.ClientConfig{User: to.user, HostKeyAlgorithms: keyTypes, HostKeyCallback: pinned(to.network.HostKey)}
	if to.network.HostKey == "" {
		var err error
		if config.HostKeyCallback, config.HostKeyAlgorithms, err = known(c.config.KnownHosts, to.address); err != nil {
			return nil, err
		}
	}
	methods, done, err := c.methods(ctx, to)
	if err != nil {
		return nil, err
	}
	defer done()
	config.Auth = methods
	wire, err := c.transport.Dial(ctx, to.network, to.address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = wire.Close() }))
	defer stop()
	secured, channels, requests, err := ssh.NewClientConn(wire, to.address, config)
	if err != nil {
		_ = wire.Close()
		return nil, unauthorized(err, to)
	}
	return ssh.NewClient(secured, channels, requests), nil
}
