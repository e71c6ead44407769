package nodes

import (
	"context"
	"net"
	"os"
	"strconv"

	"godwit/storage/backend/webtest"
)

// Running is a handle to a node's process, independent of the driver that started it. [Process] implements it.
type Running interface {
	// Kill stops the node abruptly, like a power failure, and waits until it exits.
	Kill()
	// Signal sends a signal to the node. SIGSTOP pauses the node and SIGCONT resumes it.
	Signal(sig os.Signal) error
	// Wait returns the exit code, which is -1 if a signal killed the node, or ctx's error.
	Wait(ctx context.Context) (int, error)
	// Ended reports whether the node has exited.
	Ended() bool
	// Pid returns the process id as the harness sees it, or 0 if the process is not visible.
	Pid() int
}

// Driver provides the environment in which nodes run.
type Driver interface {
	// Addresses returns the host:port addresses of the node with the given number, counted from 1.
	// They stay the same across restarts.
	Addresses(number int) (api, remote, gossip string, err error)
	// Prefix returns the network that contains the addresses of the nodes and of the harness.
	Prefix() string
	// Launch starts the node with the given number. log receives its output.
	Launch(number int, log *os.File, setup Setup) (Running, error)
	// Listen opens a harness port that all nodes can reach. If port is 0, it picks one that can be reopened after it is
	// closed.
	Listen(port int) (net.Listener, error)
	// Dial opens a connection from the harness to a node or to one of the harness's own ports.
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
}

// Links is a driver that can partition its nodes. Faults accumulate; each method returns a function
// that undoes only its own fault.
type Links interface {
	// Cut drops all packets from one node to another.
	Cut(ctx context.Context, from, to int) (heal func(context.Context) error, err error)
	// Lose drops the given percentage of the packets that arrive at a node.
	Lose(ctx context.Context, percent, to int) (heal func(context.Context) error, err error)
	// Unplug takes a node off the network, so that nothing responds at its address.
	Unplug(ctx context.Context, number int) (plug func(context.Context) error, err error)
}

// Loopback runs nodes as local processes that share one address and cannot be partitioned. It is
// the default driver.
type Loopback struct{}

// Addresses implements [Driver]. It returns addresses that are currently free.
func (Loopback) Addresses(int) (api, remote, gossip string, err error) {
	return webtest.FreeAddress(), webtest.FreeAddress(), webtest.FreeAddress(), nil
}

// Prefix implements [Driver].
func (Loopback) Prefix() string { return "127.0.0.0/8" }

// Launch implements [Driver].
func (Loopback) Launch(_ int, log *os.File, setup Setup) (Running, error) {
	return StartTo(log, setup.Binary, setup.args(), setup.Env)
}

// Listen implements [Driver].
func (Loopback) Listen(port int) (net.Listener, error) { return listen("127.0.0.1", port) }

// Dial implements [Driver].
func (Loopback) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, addr)
}

// listen opens a TCP listener on this machine.
func listen(host string, port int) (net.Listener, error) {
	if port == 0 {
		port = webtest.FreePorts(1)
	}
	return net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
}
