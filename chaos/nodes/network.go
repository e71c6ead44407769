package nodes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
)

// ErrNoNetwork is returned if nodes cannot be partitioned on this machine.
var ErrNoNetwork = errors.New("nodes cannot be held apart here")

// Ports used by nodes that have their own IP address.
const (
	networkAPI    = "7480"
	networkRemote = "7481"
	networkGossip = "7482"
)

// Network gives each node its own network namespace and address. A bridge connects the nodes. It is
// in a separate namespace, where the machine's firewall rules do not apply. The harness and its
// origins listen on the gateway address.
type Network struct {
	// name is the name of the gateway's interface, and the prefix of the namespace names.
	name string
	// subnet is the first three octets of all addresses.
	subnet string
	nodes  int
	mu     sync.Mutex // guards the fields below
	serial int
	// rules holds the drop rules for incoming packets, keyed by node and then by rule ID.
	rules map[int]map[int]rule
}

// rule drops a percentage of the packets sent from a given address.
type rule struct {
	from    string
	percent int
}

// NewNetwork creates a network for the given number of nodes. It returns ErrNoNetwork if the
// required privileges or programs are missing. The caller must close the network.
func NewNetwork(ctx context.Context, nodes int) (*Network, error) {
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("%w: only root makes network namespaces", ErrNoNetwork)
	}
	for _, program := range []string{"ip", "nft"} {
		if _, err := exec.LookPath(program); err != nil {
			return nil, fmt.Errorf("%w: there is no command %s (apt-get install iproute2 nftables)", ErrNoNetwork, program)
		}
	}
	n := &Network{nodes: nodes, rules: map[int]map[int]rule{}}
	if err := n.claimName(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoNetwork, err)
	}
	if err := n.build(ctx); err != nil {
		n.Close()
		return nil, err
	}
	return n, nil
}

// claimName creates the bridge's namespace under an unused name.
func (n *Network) claimName(ctx context.Context) (err error) {
	const names = 200
	for i := range names {
		number := (os.Getpid() + i) % names
		n.name = fmt.Sprintf("gwc%d", number)
		n.subnet = fmt.Sprintf("10.83.%d", number+20)
		err = command(ctx, "ip", "netns", "add", n.hub())
		if err == nil || !strings.Contains(err.Error(), "File exists") {
			break
		}
	}
	return err
}

func (n *Network) build(ctx context.Context) error {
	lines := []string{
		"ip -n " + n.hub() + " link add bridge type bridge",
		"ip -n " + n.hub() + " link set bridge up",
		"ip link add " + n.name + " type veth peer name gateway netns " + n.hub(),
		"ip -n " + n.hub() + " link set gateway master bridge up",
		"ip addr add " + n.Gateway() + "/24 dev " + n.name,
		"ip link set " + n.name + " up",
	}
	for i := 1; i <= n.nodes; i++ {
		ns := n.namespace(i)
		port := fmt.Sprintf("port%d", i)
		lines = append(lines,
			"ip netns add "+ns,
			"ip -n "+ns+" link add uplink type veth peer name "+port+" netns "+n.hub(),
			"ip -n "+n.hub()+" link set "+port+" master bridge up",
			"ip -n "+ns+" addr add "+n.address(i)+"/24 dev uplink",
			"ip -n "+ns+" link set uplink up",
			"ip -n "+ns+" link set lo up",
			"ip netns exec "+ns+" nft add table ip chaos",
			"ip netns exec "+ns+" nft add chain ip chaos deaf { type filter hook input priority 0 ; }",
		)
	}
	for _, line := range lines {
		if err := command(ctx, strings.Fields(line)...); err != nil {
			return err
		}
	}
	return nil
}

func (n *Network) hub() string                 { return n.name + "hub" }
func (n *Network) namespace(number int) string { return fmt.Sprintf("%sn%d", n.name, number) }
func (n *Network) address(number int) string   { return fmt.Sprintf("%s.%d", n.subnet, 10+number) }
func (n *Network) command(number int) []string {
	return []string{"ip", "netns", "exec", n.namespace(number)}
}
func (n *Network) port(number int, p string) string { return n.address(number) + ":" + p }

// Addresses implements [Driver].
func (n *Network) Addresses(number int) (api, remote, gossip string, err error) {
	if number > n.nodes {
		return "", "", "", fmt.Errorf("the network has room for %d nodes", n.nodes)
	}
	return n.port(number, networkAPI), n.port(number, networkRemote), n.port(number, networkGossip), nil
}

// Launch implements [Driver].
func (n *Network) Launch(number int, log *os.File, setup Setup) (Running, error) {
	line := slices.Concat(n.command(number), []string{setup.Binary}, setup.args())
	return StartTo(log, line[0], line[1:], setup.Env)
}

// Listen implements [Driver].
func (n *Network) Listen(port int) (net.Listener, error) { return listen(n.Gateway(), port) }

// Dial implements [Driver].
func (n *Network) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return Loopback{}.Dial(ctx, network, addr)
}

// Gateway returns the harness's address, which all nodes can reach.
func (n *Network) Gateway() string { return n.subnet + ".1" }

// Prefix implements [Driver].
func (n *Network) Prefix() string { return n.subnet + ".0/24" }

// Cut implements [Links].
func (n *Network) Cut(ctx context.Context, from, to int) (func(context.Context) error, error) {
	return n.drop(ctx, to, rule{from: n.address(from), percent: 100})
}

// Lose implements [Links].
func (n *Network) Lose(ctx context.Context, percent, to int) (func(context.Context) error, error) {
	return n.drop(ctx, to, rule{from: n.Prefix(), percent: percent})
}

// Unplug implements [Links].
func (n *Network) Unplug(ctx context.Context, number int) (func(context.Context) error, error) {
	set := func(ctx context.Context, state string) error {
		return command(ctx, "ip", "-n", n.hub(), "link", "set", fmt.Sprintf("port%d", number), state)
	}
	return func(ctx context.Context) error { return set(ctx, "up") }, set(ctx, "down")
}

// drop adds a packet drop rule to a node.
func (n *Network) drop(ctx context.Context, to int, r rule) (func(context.Context) error, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.serial++
	id := n.serial
	if n.rules[to] == nil {
		n.rules[to] = map[int]rule{}
	}
	n.rules[to][id] = r
	return func(ctx context.Context) error {
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.rules[to], id)
		return n.apply(ctx, to)
	}, n.apply(ctx, to)
}

// apply atomically replaces a node's packet filter with its current rules. The caller must hold mu.
func (n *Network) apply(ctx context.Context, to int) error {
	script := "flush chain ip chaos deaf\n"
	for _, r := range n.rules[to] {
		script += "add rule ip chaos deaf ip saddr " + r.from
		if r.percent < 100 {
			script += fmt.Sprintf(" numgen random mod 100 < %d", r.percent)
		}
		script += " drop\n"
	}
	return n.nft(ctx, to, script)
}

// nft runs an nftables script in a node's network namespace.
func (n *Network) nft(ctx context.Context, number int, script string) error {
	return commandWith(ctx, strings.NewReader(script), append(n.command(number), "nft", "-f", "-")...)
}

// Close removes the network. All processes in it must have exited.
func (n *Network) Close() {
	ctx := context.Background() // clean up even after an interrupt
	for i := 1; i <= n.nodes; i++ {
		_ = command(ctx, "ip", "netns", "del", n.namespace(i)) // may not exist
	}
	_ = command(ctx, "ip", "link", "del", n.name)
	_ = command(ctx, "ip", "netns", "del", n.hub())
}

// command runs an external command.
func command(ctx context.Context, words ...string) error { return commandWith(ctx, nil, words...) }

// commandWith is like command, but with standard input.
func commandWith(ctx context.Context, input io.Reader, words ...string) error {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Stdin = input
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
