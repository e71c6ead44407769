package account

import (
	"context"
	"net"
	"net/http"

	"godwit/internal/network"
	"godwit/storage/backend/objstore"
	"godwit/transfer/place"
)

// transport returns the transport for a client. A restricted client follows the same network rules as a client for a
// web server. Other clients use the environment's proxy.
func (c *Config) transport(restricted bool, authorities string) (*http.Transport, error) {
	if c.Transport != nil {
		return c.Transport, nil
	}
	rules := network.NewTransport(c.Network, "https")
	trust, err := rules.TLS(place.Network{Authorities: authorities}, "")
	if err != nil {
		return nil, err
	}
	if restricted {
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			return rules.Dial(ctx, place.Network{}, address)
		}
		return objstore.NewTransport(dial, nil, trust.RootCAs), nil
	}
	var dial objstore.Dialer
	if c.Network.Dial != nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return c.Network.Dial(ctx, "tcp", address)
		}
	}
	var proxy place.Network
	if c.Environment != nil {
		proxy = network.FromVariables(c.Environment.Proxy)
	}
	t := objstore.NewTransport(c.Network.Observer.OwnStore(objstore.Direct(dial)), network.ProxyFunc(proxy), trust.RootCAs)
	network.UseRoutesForProxy(t, proxy)
	return t, nil
}
