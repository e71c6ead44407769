// Package localuser restricts a port that has no other authentication to the process's own user and root. It asks the
// kernel who owns the client's end of a TCP connection, so it works only for clients on the same machine.
package localuser

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
)

var errNoSocket = errors.New("client has no open socket on this machine")

// Lookup returns the ID of the user who opened a connection, as [Of] does.
type Lookup func(net.Conn) (uid int, err error)

// Of returns the ID of the user who owns the other end of an accepted TCP connection.
func Of(conn net.Conn) (uid int, err error) {
	client, clientErr := netip.ParseAddrPort(conn.RemoteAddr().String())
	server, serverErr := netip.ParseAddrPort(conn.LocalAddr().String())
	if err := errors.Join(clientErr, serverErr); err != nil {
		return 0, err
	}
	return socketOwner(client, server)
}

type refusalKey struct{}

// Restrict makes server check the user of each new connection, once. The server's handler must call [Check] for each
// request that needs protection.
func Restrict(server *http.Server, userOf Lookup) {
	next := server.ConnContext
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		if next != nil {
			ctx = next(ctx, conn)
		}
		return context.WithValue(ctx, refusalKey{}, admit(userOf(conn)))
	}
}

func admit(uid int, err error) error {
	switch {
	case err != nil:
		return fmt.Errorf("cannot identify the client's user (%w)", err)
	case uid != 0 && uid != os.Geteuid():
		return fmt.Errorf("user %d is neither the node's user nor root", uid)
	}
	return nil
}

// Check returns an error if r came to a restricted server from another user, or from an unknown one.
func Check(r *http.Request) error {
	err, _ := r.Context().Value(refusalKey{}).(error)
	return err
}
