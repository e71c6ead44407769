package network

import (
	"cmp"
	"context"
	"crypto/x509"
	"net"
	"net/netip"
	"syscall"
	"time"

	"godwit/internal/network/cookies"
	"godwit/transfer/place"
)

// Config defaults and fixed limits.
const (
	defaultConnectTimeout = 30 * time.Second
	defaultTLSTimeout     = 15 * time.Second
	// defaultHeaderTimeout allows for servers that generate or fetch the content first. Requests
	// that can be repeated or sent elsewhere use briefTimeout.
	defaultHeaderTimeout = 15 * time.Minute
	briefTimeout         = time.Minute
	defaultStallTimeout  = 60 * time.Second
	defaultIdleTimeout   = 90 * time.Second
	defaultMinRate       = 1 << 10
	defaultRateWindow    = 60 * time.Second
	defaultHeaderBytes   = 256 << 10
	defaultRedirects     = 50
	defaultIdlePerHost   = 256
	defaultReadBuffer    = 16 << 10

	// One idle connection is allowed for every filesPerIdle descriptors in the process's open file limit, up to a
	// maximum of mostIdle.
	filesPerIdle = 8
	mostIdle     = 1024
	// expectTimeout is how long a request waits for "100 Continue" before it sends its content.
	expectTimeout = 5 * time.Second
	maxAddresses  = 16 // maximum number of addresses tried per host name
	// maxDrain and drainTimeout limit the bytes and time spent reading the rest of a body just so that its connection
	// can be reused.
	maxDrain     = 32 << 10
	drainTimeout = time.Second
	// fallbackDelay is how long a dial to one address may take before the next address is tried in
	// parallel (RFC 8305, section 5).
	fallbackDelay = 250 * time.Millisecond
)

// Config configures network connections. The zero value of each field means its default.
type Config struct {
	// Policy decides which addresses may be connected to. The zero value is a server policy without
	// exceptions.
	Policy Policy
	// Network holds the default proxies, for requests that specify none. Its other fields are
	// ignored, and the environment is never consulted.
	//
	// A proxy resolves names itself, which limits what Policy can check. Policy still checks the
	// proxy's own address. In URLs and redirects, it checks literal addresses, ports, and names
	// that resolve the same everywhere. To restrict all other names, and to prevent DNS rebinding,
	// the proxy needs its own policy.
	Network place.Network
	// RootCAs holds the trusted CAs. If it is nil, the system's CAs are used.
	RootCAs *x509.CertPool
	// Login returns the user's credentials for a mirror's or redirect target's host. It may be nil.
	Login func(host string) (name, password string, ok bool)
	// Cookies holds the cookies to send with a command's HTTP and HTTPS downloads. It may be nil.
	Cookies *cookies.Jar
	// UserAgent is sent unless the user supplied a User-Agent header. The default is "godwit".
	UserAgent string

	ConnectTimeout time.Duration // per address, default 30 s
	TLSTimeout     time.Duration // for the handshake, default 15 s
	HeaderTimeout  time.Duration // from sending the whole request to the response header, default 15 min
	StallTimeout   time.Duration // without body data or an ACK, default 60 s
	IdleTimeout    time.Duration // for idle connections, default 90 s

	// MinRate is the minimum transfer rate in bytes per second, measured over RateWindow of time spent reading. The
	// default is 1 KiB/s over 60 s; a negative value disables the check.
	MinRate    int64
	RateWindow time.Duration
	// MaxHeaderBytes limits the size of a response header. The default is 256 KiB.
	MaxHeaderBytes int64
	// MaxRedirects is the maximum number of redirects followed by a single call to Open. The default is 50; a negative
	// value disables redirects.
	MaxRedirects int
	// MaxIdlePerHost is the maximum number of idle connections kept per host. The default is 256.
	MaxIdlePerHost int
	// OpenFiles is the process's open file limit, or 0 if unknown.
	OpenFiles int64
	// ReadBuffer is the size of a connection's read buffer in bytes, 16 KiB by default. Reads of at
	// least this size bypass the buffer, so a larger buffer costs memory without benefit.
	ReadBuffer int

	// Lookup resolves a host name. If it is nil, the system's resolver is used.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// Dial connects to an address that has already been resolved and checked against the policy. If it is nil, a plain
	// TCP connection is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Route returns nil if this machine has a working route to an address, and otherwise the reason. If Route is nil,
	// the system's routing table is used, or an empty one if Dial is set.
	Route func(to netip.Addr) error
	// Observer, if not nil, is notified of each connection to a server.
	Observer Observer

	// OneRequest disables connection reuse, so that each connection is closed after a single request.
	OneRequest bool

	// proxyLogins tracks authentication with proxies. Copies of a Config share it, so that it covers all protocols.
	proxyLogins *Logins
	// failed holds the recently failed addresses. Copies of a Config share it.
	failed *failedAddresses
}

// ResponseTimeout returns how long to wait for a response to start. Set brief for a request that can be retried or sent
// elsewhere.
func (c *Config) ResponseTimeout(n place.Network, brief bool) time.Duration {
	most := cmp.Or(n.FirstByteTimeout, c.HeaderTimeout)
	if brief {
		return min(most, briefTimeout)
	}
	return most
}

// withDefaults returns c with every field set.
func (c Config) withDefaults() Config {
	c.ConnectTimeout = cmp.Or(max(c.ConnectTimeout, 0), defaultConnectTimeout)
	c.TLSTimeout = cmp.Or(max(c.TLSTimeout, 0), defaultTLSTimeout)
	c.HeaderTimeout = cmp.Or(max(c.HeaderTimeout, 0), defaultHeaderTimeout)
	c.StallTimeout = cmp.Or(max(c.StallTimeout, 0), defaultStallTimeout)
	c.IdleTimeout = cmp.Or(max(c.IdleTimeout, 0), defaultIdleTimeout)
	c.RateWindow = cmp.Or(max(c.RateWindow, 0), defaultRateWindow)
	c.MinRate = cmp.Or(c.MinRate, defaultMinRate)
	c.MaxHeaderBytes = cmp.Or(max(c.MaxHeaderBytes, 0), defaultHeaderBytes)
	c.MaxRedirects = cmp.Or(c.MaxRedirects, defaultRedirects)
	c.MaxIdlePerHost = cmp.Or(max(c.MaxIdlePerHost, 0), defaultIdlePerHost)
	c.ReadBuffer = cmp.Or(max(c.ReadBuffer, 0), defaultReadBuffer)
	c.UserAgent = cmp.Or(c.UserAgent, "godwit")
	if c.proxyLogins == nil {
		c.proxyLogins = new(Logins)
	}
	if c.failed == nil {
		c.failed = new(failedAddresses)
	}
	if c.Route == nil {
		c.Route = systemRoute
		if c.Dial != nil {
			c.Route = func(netip.Addr) error { return syscall.ENETUNREACH }
		}
	}
	if c.Lookup == nil {
		c.Lookup = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}
	return c
}
