package config

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"

	"godwit/cluster"
	"godwit/node/internal/localuser"
)

// Host replaces the network and the disk of the machine, so that a node can run in a simulation.
// The egress rules apply as they do on a real network. Such a node receives no signals, and other
// nodes must be named by their IP addresses.
type Host interface {
	// Listen and Dial take a TCP address of the form host:port.
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
	// UserOf returns the ID of the user who opened an accepted connection.
	UserOf(conn net.Conn) (int, error)
	// Lookup resolves a host name.
	Lookup(ctx context.Context, name string) ([]netip.Addr, error)
	// Gossip listens for gossip at host:port.
	Gossip(addr string) (cluster.Transport, error)
	// FreeSpace returns how many bytes may still be written to a folder.
	FreeSpace(folder string) (float64, error)
	// Mount is called before each use of a file root, and returns the folder in which the node looks for the root's
	// marker. It may block to simulate a hung mount, and may fail a write with EROFS.
	Mount(root string, write bool) (folder string, err error)
	// Random returns the next number in [0,1) of a seeded sequence.
	Random() float64
}

// Jitter returns the source of the numbers in [0,1) by which the node varies its delays.
func (c *Config) Jitter() func() float64 {
	if c.Host == nil {
		return rand.Float64
	}
	return c.Host.Random
}

// Listen listens for TCP connections on the node's host.
func (c *Config) Listen(addr string) (net.Listener, error) {
	if c.Host == nil {
		return net.Listen("tcp", addr)
	}
	return c.Host.Listen(addr)
}

// UserOf returns the ID of the user who opened a connection to a listener from [Config.Listen].
func (c *Config) UserOf(conn net.Conn) (int, error) {
	if c.Host == nil {
		return localuser.Of(conn)
	}
	return c.Host.UserOf(conn)
}

// Dialer returns the Dial method of Host, or nil if the node is on a real network, where each
// client has its own settings for TCP.
func (c *Config) Dialer() func(ctx context.Context, addr string) (net.Conn, error) {
	if c.Host == nil {
		return nil
	}
	return c.Host.Dial
}
