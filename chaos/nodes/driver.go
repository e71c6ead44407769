package nodes

import (
	"context"
	"os"

	"godwit/storage/backend/webtest"
)

// Running is one process of a node, from its start to its exit, under any driver. [Process]
// implements it.
type Running interface {
	// Kill ends the node abruptly, like a power failure, and waits until it is gone.
	Kill()
	// Signal sends a signal to the node. SIGSTOP pauses the node and SIGCONT resumes it.
	Signal(sig os.Signal) error
	// Wait returns the exit code, which is -1 if a signal ended the node, or ctx's error.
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
	// Args returns the additional arguments that nodes need under this driver.
	Args() []string
	// Launch starts the node with the given number. command begins with the binary, env has
	// additional environment variables, and log receives the output.
	Launch(number int, log *os.File, command, env []string) (Running, error)
	// Host is the address of the harness, at which all nodes reach it.
	Host() string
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
	// Heal undoes all cuts and packet loss.
	Heal(ctx context.Context) error
}

// Loopback runs nodes as local processes that share one address and cannot be partitioned. It is
// the default driver.
type Loopback struct{}

// Addresses implements [Driver]. It returns addresses that are currently free.
func (Loopback) Addresses(int) (api, remote, gossip string, err error) {
	return webtest.FreeAddress(), webtest.FreeAddress(), webtest.FreeAddress(), nil
}

// Args implements [Driver].
func (Loopback) Args() []string { return nil }

// Launch implements [Driver].
func (Loopback) Launch(_ int, log *os.File, command, env []string) (Running, error) {
	return StartTo(log, command[0], command[1:], env)
}

// Host implements [Driver].
func (Loopback) Host() string { return "127.0.0.1" }
