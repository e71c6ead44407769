package node

import (
	"context"
	"net"

	"godwit/internal/network"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/s3"
	"godwit/transfer/remote"
)

// s3Config returns the settings of the S3 driver. A service reaches the endpoints that callers name
// as it reaches web servers: under its egress rules, and through its proxy.
func (n *Node) s3Config(config network.Config, objects *s3.Objects) s3backend.Config {
	transport := network.NewTransport(config, "https")
	return s3backend.Config{
		Store: objects, Remotes: n.remotes, Personal: n.role.foreground,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return transport.Dial(ctx, remote.Network{}, address)
		},
	}
}
