package localuser

import (
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// connectSocket connects a new socket of a user to addr. prepare may be nil.
func connectSocket(t *testing.T, uid, family int, addr unix.Sockaddr, prepare func(fd int) error) {
	t.Helper()
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Skipf("cannot create the socket: %v", err)
	}
	t.Cleanup(func() { unix.Close(fd) })
	if err := unix.Fchown(fd, uid, -1); err != nil {
		t.Skipf("cannot give the socket to user %d: %v", uid, err)
	}
	if prepare != nil {
		if err := prepare(fd); err != nil {
			t.Skipf("cannot prepare the socket: %v", err)
		}
	}
	if err := unix.Connect(fd, addr); err != nil {
		t.Fatal(err)
	}
}

func TestOfEachKindOfSocket(t *testing.T) {
	for name, uid := range map[string]int{"own user": os.Geteuid(), "another user": 4242} {
		t.Run(name, func(t *testing.T) {
			listener := listen(t, "127.0.0.1:0")
			port := listener.Addr().(*net.TCPAddr).Port
			plain := &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}
			connectSocket(t, uid, unix.AF_INET, plain, nil)
			wantUser(t, accept(t, listener), uid)

			connectSocket(t, uid, unix.AF_INET, plain, func(fd int) error { return unix.BindToDevice(fd, "lo") })
			wantUser(t, accept(t, listener), uid)

			mapped := &unix.SockaddrInet6{Port: port, Addr: [16]byte(net.ParseIP("::ffff:127.0.0.1"))}
			connectSocket(t, uid, unix.AF_INET6, mapped, nil)
			wantUser(t, accept(t, listener), uid)
		})
	}
}

func TestClosedSocketHasNoUser(t *testing.T) {
	for name, end := range map[string]func(*testing.T, *net.TCPConn){
		"closed": func(_ *testing.T, c *net.TCPConn) { c.Close() },
		"reset": func(_ *testing.T, c *net.TCPConn) {
			c.SetLinger(0)
			c.Close()
		},
		"replaced by a listener": func(t *testing.T, c *net.TCPConn) {
			c.SetLinger(0)
			c.Close()
			listen(t, c.LocalAddr().String())
		},
	} {
		t.Run(name, func(t *testing.T) {
			client, server := connect(t, listen(t, "127.0.0.1:0"), "127.0.0.1")
			end(t, client)
			if uid, err := Of(server); err == nil {
				t.Errorf("Of = %d, want an error", uid)
			}
		})
	}
}

// In a user namespace without mappings, the process and all other users appear to have the same ID.
func TestUnmappedUserIsUnknown(t *testing.T) {
	const variable = "GODWIT_TEST_UNMAPPED"
	if os.Getenv(variable) != "" {
		_, server := connect(t, listen(t, "127.0.0.1:0"), "127.0.0.1")
		if uid, err := Of(server); err == nil {
			t.Errorf("Of = %d, want an error", uid)
		}
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = []string{variable + "=1"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Skipf("cannot create a user namespace: %v", err)
	}
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
