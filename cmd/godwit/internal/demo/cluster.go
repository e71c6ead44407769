package demo

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"godwit/client"
	"godwit/internal/retry"
	pb "godwit/protos/godwit/v1"
)

const (
	// totalShards is the number of shards in a cluster.
	totalShards = 1024
	// startTimeout limits how long the nodes may take to start. pollInterval is the interval between checks of the
	// shard distribution.
	startTimeout = 30 * time.Second
	pollInterval = 100 * time.Millisecond
)

// process is a "godwit serve" child process.
type process struct {
	name, url string
	cmd       *exec.Cmd
	log       bytes.Buffer
	// killed is set before the demo kills the process.
	killed atomic.Bool
	// exited is closed when the process exits.
	exited chan struct{}
}

// start runs the nodes n1, n2 and so on, and returns when the shards are balanced.
func (p *demoRun) start(ctx context.Context) error {
	p.cluster = nil
	join := ""
	var servers []string
	for n := 1; n <= p.nodes; n++ {
		if err := p.launch(ctx, fmt.Sprintf("n%d", n), join); err != nil {
			return err
		}
		servers = append(servers, p.cluster[n-1].url)
		var err error
		p.api, err = client.New(client.Config{
			Servers:    servers,
			RepeatFor:  startTimeout,
			MinBackoff: pollInterval,
			MaxBackoff: pollInterval,
		})
		if err != nil {
			return err
		}
		nodes, err := p.api.Nodes(ctx)
		if err != nil {
			return err
		}
		join = nodes[0].GetGossipAddr() // the node picked its own port
	}
	return p.waitUntilBalanced(ctx)
}

// launch starts this executable as a node. The node is killed when ctx is canceled.
func (p *demoRun) launch(ctx context.Context, name, join string) error {
	program, err := os.Executable()
	if err != nil {
		return errorf("cannot find the godwit executable: %v", err)
	}
	const anyPort = "127.0.0.1:0"
	state := url.URL{Scheme: "dir", Path: p.path("state")}
	cmd := exec.CommandContext(ctx, program, "serve", "--name", name, "--data-dir", p.path(name), "--file-root", p.path("files"),
		"--state-store", state.String(), "--secrets-key-file", p.path("secrets.key"), "--egress-allow", "127.0.0.1/32",
		"--api-addr", anyPort, "--remote-addr", anyPort, "--gossip-addr", anyPort, "--join", join)
	cmd.Args[0] = "godwit" // show "godwit" in process lists instead of go run's temporary name
	// The user's GODWIT_* settings must not affect the demo's nodes.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GODWIT_") })
	cmd.SysProcAttr = dieWithParent()
	n := &process{name: name, cmd: cmd, exited: make(chan struct{})}
	cmd.Stderr = &n.log
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return errorf("failed to start node %s: %v", name, err)
	}
	p.cluster = append(p.cluster, n)
	address, _ := bufio.NewReader(out).ReadString('\n') // empty if the node exited
	n.url = strings.TrimSpace(address)
	go func() {
		defer close(n.exited)
		_ = cmd.Wait() // always fails, since the node is killed
		if !n.killed.Load() {
			output := n.log.String()
			p.fail(errorf("node %s exited unexpectedly: %s", name, output[max(0, len(output)-2<<10):]))
		}
	}()
	if n.url == "" {
		<-n.exited
		return context.Cause(ctx)
	}
	return nil
}

// kill sends SIGKILL to the process and waits for it to exit.
func (n *process) kill() {
	n.killed.Store(true)
	_ = n.cmd.Process.Kill() // fails only if it already exited
	<-n.exited
}

// waitUntilBalanced waits until the nodes report the same shard distribution twice in a row, which indicates that
// rebalancing is complete.
func (p *demoRun) waitUntilBalanced(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout, errorf("nodes failed to form a cluster within %s", startTimeout))
	defer cancel()
	for before, now := "", ""; now == "" || now != before; {
		if err := retry.Sleep(ctx, pollInterval); err != nil {
			return err
		}
		nodes, _ := p.api.Nodes(ctx) // on error, nodes is empty and the loop retries
		before = now
		now = shardDistribution(nodes, p.nodes)
	}
	return nil
}

// shardDistribution formats the number of shards per node. It returns "" unless exactly n nodes own all the shards.
func shardDistribution(nodes []*pb.Node, n int) (share string) {
	var all int32
	for _, node := range nodes {
		if node.GetShards() == 0 {
			return ""
		}
		all += node.GetShards()
		share += fmt.Sprintf("%s %d ", node.GetName(), node.GetShards())
	}
	if len(nodes) != n || all != totalShards {
		return ""
	}
	return share
}
