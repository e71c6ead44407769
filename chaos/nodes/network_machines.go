package nodes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

const fuseDevice = "/dev/fuse"

// CanBreak implements [Machines].
func (n *Network) CanBreak() error {
	for _, program := range []string{"nsenter", "mount", "ss"} {
		if _, err := exec.LookPath(program); err != nil {
			return err
		}
	}
	device, err := os.OpenFile(fuseDevice, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return device.Close()
}

// BreakShare implements [Machines]. It mounts over the file root in the mount namespace that "ip netns exec" created
// for the process. The mount is invisible to other processes and disappears when the node exits. Open files stay
// usable.
func (n *Network) BreakShare(ctx context.Context, node *Node, how ShareFault) (Repair, error) {
	root := Files(node.folder)
	enter := []string{"nsenter", "--mount", "--target", strconv.Itoa(node.Process().Pid())}
	// Without these options, mount and umount would access the frozen folder and hang.
	options := []string{"--no-mtab", "--no-canonicalize", "--internal-only"}
	mount := slices.Concat(enter, []string{"mount"}, options)
	unmount := func(ctx context.Context) error {
		return command(ctx, slices.Concat(enter, []string{"umount", "--lazy"}, options, []string{root})...)
	}
	switch how {
	case Unmounted:
		return unmount, command(ctx, append(mount, "-t", "tmpfs", "-o", "mode=700", "empty", root)...)
	case ReadOnly:
		return unmount, command(ctx, append(mount, "-o", "bind,ro", root, root)...)
	}
	// Operations on a FUSE file system block until its server responds, and nothing reads this device, so they hang.
	// They fail once the device is closed, so they are unblocked even if the harness is killed.
	device, err := os.OpenFile(fuseDevice, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	mount = append(mount, "-t", "fuse", "-o", "fd=0,rootmode=40000,user_id=0,group_id=0", "frozen", root)
	thaw := func(ctx context.Context) error { return errors.Join(unmount(ctx), device.Close()) }
	return thaw, commandWith(ctx, device, mount...)
}

// DropLarge implements [Machines].
func (n *Network) DropLarge(ctx context.Context, node *Node) (Repair, error) {
	return n.filter(ctx, node, fmt.Sprintf("ip saddr != %[1]s ip daddr != %[1]s meta length > %d", n.Gateway(), largestPacket))
}

// Unroute implements [Machines].
func (n *Network) Unroute(ctx context.Context, node *Node, servers []string, silent bool) (Repair, error) {
	var ports []string
	for _, server := range servers {
		ports = append(ports, strings.TrimPrefix(server, n.Gateway()+":"))
	}
	if silent {
		return n.filter(ctx, node, fmt.Sprintf("ip daddr %s tcp dport { %s }", n.Gateway(), strings.Join(ports, ", ")))
	}
	change := func(ctx context.Context, verb string) (err error) {
		for _, port := range ports {
			err = errors.Join(err, command(ctx, "ip", "-n", n.namespace(node.Number), "rule", verb, "to", n.Gateway(), "dport", port, "unreachable"))
		}
		return err
	}
	return func(ctx context.Context) error { return change(ctx, "del") }, change(ctx, "add")
}

// filter drops a node's incoming and outgoing packets that match an nft expression.
func (n *Network) filter(ctx context.Context, node *Node, match string) (Repair, error) {
	script := "add table ip broken\n"
	for _, hook := range []string{"input", "output"} {
		script += fmt.Sprintf("add chain ip broken %[1]s { type filter hook %[1]s priority 0 ; }\n", hook)
		script += fmt.Sprintf("add rule ip broken %s %s drop\n", hook, match)
	}
	repair := func(ctx context.Context) error { return n.nft(ctx, node.Number, "delete table ip broken\n") }
	return repair, n.nft(ctx, node.Number, script)
}

// Disconnect implements [Machines].
func (n *Network) Disconnect(ctx context.Context, node *Node) error {
	return command(ctx, append(n.command(node.Number), "ss", "--kill", "--tcp", "state", "established", "not", "dst", n.Gateway())...)
}
