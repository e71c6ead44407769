package config

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"
)

func (c *Config) checkAddresses() error {
	c.APIAddr = cmp.Or(c.APIAddr, DefaultAPIAddr)
	c.RemoteAddr = cmp.Or(c.RemoteAddr, c.peerAddr(DefaultRemoteAddr))
	c.GossipAddr = cmp.Or(c.GossipAddr, c.peerAddr(DefaultGossipAddr))
	for _, addr := range []struct{ key, value string }{
		{"api-addr", c.APIAddr}, {"remote-addr", c.RemoteAddr}, {"gossip-addr", c.GossipAddr},
	} {
		if _, _, err := net.SplitHostPort(addr.value); err != nil {
			return Errorf(addr.key, "must be host:port")
		}
	}
	if c.Advertise == "" && strings.HasPrefix(c.RemoteAddr, ":") {
		return Errorf("advertise", "is required: other nodes cannot connect to %s", c.RemoteAddr)
	}
	for _, seed := range c.Join {
		if host, port, err := net.SplitHostPort(seed); err != nil || host == "" || port == "" {
			return Errorf("join", "must be a list of gossip addresses (host:port)")
		}
	}
	if strings.ContainsAny(c.Advertise, ":/ ") && net.ParseIP(c.Advertise) == nil {
		return Errorf("advertise", "must be a host name or IP address without a port")
	}
	return nil
}

// peerAddr returns the default address on which to listen for other nodes. Without KeysDir, that is the given loopback
// address. With KeysDir, it is the advertised address if that is a loopback address, and all IPv4 interfaces otherwise.
func (c *Config) peerAddr(loopback string) string {
	if c.KeysDir == "" {
		return loopback
	}
	if advertised := c.AdvertisedAddr(loopback); IsLoopback(advertised) {
		return advertised
	}
	_, port, _ := net.SplitHostPort(loopback)
	return net.JoinHostPort("0.0.0.0", port)
}

// checkExposure returns an error if other machines can reach the API without authentication or
// encryption.
func (c *Config) checkExposure() error {
	if (c.TLSCert == "") != (c.TLSKey == "") {
		return Errorf("tls-cert", "tls-cert and tls-key must be set together")
	}
	if c.TLSCA != "" && c.TLSCert == "" {
		return Errorf("tls-ca", "requires tls-cert and tls-key")
	}
	protectsAPI := c.APITokenFile != "" && c.TLSCert != ""
	switch {
	case !slices.Contains([]string{"", "required", "optional"}, c.ClientCerts):
		return Errorf("client-certs", "must be required or optional")
	case c.ClientCerts == "required" && c.TLSCA == "":
		return Errorf("client-certs", "cannot require certificates without tls-ca")
	case c.ClientCerts == "optional" && c.APITokenFile == "":
		return Errorf("client-certs", "cannot be optional without api-token-file: the API would have no authentication")
	case c.Insecure:
	case !IsLoopback(c.GossipAddr) && c.GossipKeyFile == "":
		return Errorf("gossip-addr", "%s is not a loopback address: set gossip-key-file, or set insecure", c.GossipAddr)
	case !IsLoopback(c.RemoteAddr) && c.TLSCA == "":
		return Errorf("remote-addr", "%s is not a loopback address: set tls-cert, tls-key and tls-ca, or set insecure", c.RemoteAddr)
	case !IsLoopback(c.APIAddr) && !protectsAPI:
		return Errorf("api-addr", "%s is not a loopback address: set api-token-file, tls-cert and tls-key, or set insecure", c.APIAddr)
	}
	return nil
}

// RequiresClientCerts reports whether API clients must present a certificate.
func (c *Config) RequiresClientCerts() bool { return c.TLSCA != "" && c.ClientCerts != "optional" }

// IsLoopback reports whether only this machine can reach host:port.
func IsLoopback(hostPort string) bool {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		return false
	}
	if strings.EqualFold(host, "localhost") {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

// AdvertisedAddr returns the address at which other nodes reach a listener.
func (c *Config) AdvertisedAddr(addr string) string {
	if c.Advertise == "" {
		return addr
	}
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return net.JoinHostPort(c.Advertise, port)
}

// Standalone reports whether the configuration has no cluster settings.
func (c *Config) Standalone() bool {
	return len(c.Join) == 0 && c.Advertise == "" &&
		cmp.Or(c.RemoteAddr, DefaultRemoteAddr) == DefaultRemoteAddr &&
		cmp.Or(c.GossipAddr, DefaultGossipAddr) == DefaultGossipAddr
}
