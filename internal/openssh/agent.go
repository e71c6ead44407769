package openssh

import (
	"context"
	"net"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"godwit/internal/panics"
)

// AgentKeys returns the keys of the SSH agent at socket, or none if it is unreachable. The keys can sign until ctx is
// done, which closes the connection.
func AgentKeys(ctx context.Context, socket string) []ssh.Signer {
	if socket == "" {
		return nil
	}
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", socket)
	if err != nil {
		return nil
	}
	context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = conn.Close() }))
	signers, _ := agent.NewClient(conn).Signers()
	return signers
}
