package nodes

import "context"

// Repair undoes a fault.
type Repair = func(context.Context) error

// ShareFault is what a node finds in place of the shared folder.
type ShareFault int

// The faults of a share.
const (
	// Unmounted is an empty folder of the node's own.
	Unmounted ShareFault = iota + 1
	// Frozen is a file system that does not respond.
	Frozen
	// ReadOnly is the share, mounted read-only.
	ReadOnly
)

// largestPacket is the size in bytes above which [Machines.DropLarge] drops packets.
const largestPacket = 1300

// Machines is a driver that can break a part of the machine under a running node.
type Machines interface {
	// CanBreak returns an error if the system lacks something that the other methods need.
	CanBreak() error
	// BreakShare replaces the file root for one node.
	BreakShare(ctx context.Context, n *Node, how ShareFault) (Repair, error)
	// DropLarge drops the large packets between a node and the other nodes.
	DropLarge(ctx context.Context, n *Node) (Repair, error)
	// Unroute keeps a node from servers of the harness, given as ip:port. Its dials get no response if
	// silent is set, and otherwise fail at once.
	Unroute(ctx context.Context, n *Node, servers []string, silent bool) (Repair, error)
	// Disconnect resets the open connections between a node and the other nodes.
	Disconnect(ctx context.Context, n *Node) error
}

var (
	_ Machines = (*Network)(nil)
	_ Machines = (*Simulation)(nil)
)
