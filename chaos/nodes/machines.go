package nodes

import "context"

// Repair undoes a fault.
type Repair = func(context.Context) error

// ShareFault is a way in which a node's shared folder can fail.
type ShareFault int

// Shared folder faults.
const (
	// Unmounted replaces the share with an empty local folder.
	Unmounted ShareFault = iota + 1
	// Frozen replaces the share with a file system that does not respond.
	Frozen
	// ReadOnly remounts the shared folder read-only.
	ReadOnly
)

// largestPacket is the size in bytes above which [Machines.DropLarge] drops packets.
const largestPacket = 1300

// Machines is a driver that can inject file system and network faults into a running node's machine.
type Machines interface {
	// CanBreak returns an error if this machine lacks something needed to inject the faults.
	CanBreak() error
	// BreakShare replaces the file root for one node.
	BreakShare(ctx context.Context, n *Node, how ShareFault) (Repair, error)
	// DropLarge drops the large packets between a node and the other nodes.
	DropLarge(ctx context.Context, n *Node) (Repair, error)
	// Unroute blocks a node's access to the given harness servers (ip:port). Dials hang if silent is set, and otherwise
	// fail immediately.
	Unroute(ctx context.Context, n *Node, servers []string, silent bool) (Repair, error)
	// Disconnect resets the open connections between a node and the other nodes.
	Disconnect(ctx context.Context, n *Node) error
}

var (
	_ Machines = (*Network)(nil)
	_ Machines = (*Simulation)(nil)
)
