package localuser

import (
	"errors"
	"net"
	"os"
	"testing"
)

func listen(t *testing.T, addr string) *net.TCPListener {
	t.Helper()
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		t.Skipf("this machine lacks the address: %v", err)
	}
	t.Cleanup(func() { listener.Close() })
	return listener.(*net.TCPListener)
}

func accept(t *testing.T, listener net.Listener) net.Conn {
	t.Helper()
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// connect returns both ends of a connection to a listener's port on host.
func connect(t *testing.T, listener net.Listener, host string) (client *net.TCPConn, server net.Conn) {
	t.Helper()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	conn, err := net.Dial("tcp", net.JoinHostPort(host, port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn.(*net.TCPConn), accept(t, listener)
}

func wantUser(t *testing.T, conn net.Conn, want int) {
	t.Helper()
	if got, err := Of(conn); err != nil || got != want {
		t.Errorf("Of(connection from %s) = %d, %v; want %d, nil", conn.RemoteAddr(), got, err, want)
	}
}

func TestOfOwnConnection(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "127.0.0.2", "::1"} {
		t.Run(host, func(t *testing.T) {
			client, server := connect(t, listen(t, net.JoinHostPort(host, "0")), host)
			wantUser(t, server, os.Geteuid())
			client.CloseWrite() // as nc does after sending a request
			wantUser(t, server, os.Geteuid())
		})
	}
}

func TestOfOtherKindOfConnection(t *testing.T) {
	conn, _ := net.Pipe()
	if uid, err := Of(conn); err == nil {
		t.Errorf("Of(pipe) = %d, want an error", uid)
	}
}

func TestAdmit(t *testing.T) {
	for _, tc := range []struct {
		uid  int
		err  error
		want bool
	}{
		{0, nil, true},
		{os.Geteuid(), nil, true},
		{os.Geteuid() + 1, nil, false},
		{0, errors.ErrUnsupported, false},
	} {
		if err := admit(tc.uid, tc.err); (err == nil) != tc.want {
			t.Errorf("admit(%d, %v) = %v, want admitted: %t", tc.uid, tc.err, err, tc.want)
		}
	}
}
