package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// manyNodes is the cluster size in the "many" scenario.
	manyNodes = 3
	// manyList is the number of transfers created per command.
	manyList = 10_000
)

// cluster is a set of nodes that share a state store.
type cluster struct {
	*stage
	store     string
	nodes     [manyNodes]*server
	addresses [manyNodes][3]string
	// prefixes holds the arguments to prepend to each node's command line.
	prefixes [manyNodes][]string
}

// newCluster returns a cluster that has not been started yet.
func newCluster(s *stage, store string) (c *cluster, err error) {
	c = &cluster{stage: s, store: store}
	for i := range c.addresses {
		for j := range c.addresses[i] {
			if c.addresses[i][j], err = freeAddr(); err != nil {
				return nil, err
			}
		}
	}
	return c, os.WriteFile(s.path("key"), []byte(strings.Repeat("0f", 32)), 0o600)
}

// measureMany measures the cost of a very large number of queued transfers in a cluster. It covers creating them,
// holding them, failing them over from a dead node, and loading them at startup.
func measureMany(ctx context.Context, o options, s *stage, w io.Writer) error {
	c, err := newCluster(s, "dir://"+s.path("state"))
	if err != nil {
		return err
	}
	defer c.stop()
	t := table{head: []string{fmt.Sprintf("%d queued transfers on %d nodes", o.transfers, manyNodes), "s", "CPU s of the nodes", "memory of the nodes, MiB"}}
	for _, step := range []struct {
		name string
		do   func() error
	}{
		{"three empty nodes start", func() error { return c.start(ctx) }},
		{"all transfers are created", func() error { return c.create(ctx, o.transfers) }},
		{"one node is killed, and the others take over its transfers", func() error { return c.kill(manyNodes - 1) }},
		{"all nodes stop and start again", func() error { c.stop(); return c.start(ctx) }},
	} {
		began := time.Now()
		nodes := c.nodes
		before := c.cpu()
		err := step.do()
		if err == nil && len(t.rows) == 0 {
			err = c.await(ctx, 0)
		} else if err == nil {
			err = c.await(ctx, o.transfers)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		t.add(step.name, fmt.Sprintf("%.1f", time.Since(began).Seconds()), fmt.Sprintf("%.1f", c.cpuSince(nodes, before)), strconv.Itoa(c.memory()))
		s.note("%v", t.rows[len(t.rows)-1])
	}
	_, err = fmt.Fprintf(w, "\n%s", t.String())
	return err
}

func (c *cluster) start(ctx context.Context) error {
	for i, a := range c.addresses {
		name := "n" + strconv.Itoa(i+1)
		node, err := startServer(ctx, name, a[0], c.path("logs"), command{argv: slices.Concat(c.prefixes[i], []string{
			c.programs["godwit"], "serve", "--name", name, "--data-dir", c.path(name), "--file-root", c.files,
			"--state-store", c.store, "--secrets-key-file", c.path("key"), "--egress-allow", "127.0.0.1",
			"--log-level", "warn", // on tmpfs, per-transfer log lines would count toward the node's memory limit
			"--api-addr", a[0], "--remote-addr", a[1], "--gossip-addr", a[2], "--join", c.addresses[0][2] + "," + c.addresses[1][2],
		})})
		if err != nil {
			return err
		}
		c.nodes[i] = node
	}
	return nil
}

// create uses the first node to create transfers that are scheduled to start tomorrow.
func (c *cluster) create(ctx context.Context, transfers int) error {
	for n := 0; n < transfers; n += manyList {
		var list bytes.Buffer
		for i := n; i < min(n+manyList, transfers); i++ {
			fmt.Fprintf(&list, "https://127.0.0.1:1/folder/file-%07d\tfile://%s/%07[1]d\n", i, c.files)
		}
		if err := os.WriteFile(c.path("list"), list.Bytes(), 0o600); err != nil {
			return err
		}
		_, err := measure(ctx, command{argv: []string{
			c.programs["godwit"], "get", "-i", c.path("list"), "--server", "http://" + c.addresses[0][0], "--detach", "--start-at", "24h", "--quiet",
		}})
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) kill(i int) error {
	err := c.nodes[i].cmd.Process.Signal(syscall.SIGKILL)
	<-c.nodes[i].ended
	return err
}

func (c *cluster) stop() {
	for _, node := range c.nodes {
		if node != nil {
			node.stop()
		}
	}
}

// await waits until the first node reports the given number of transfers in the cluster.
func (c *cluster) await(ctx context.Context, transfers int) error {
	again := time.NewTicker(100 * time.Millisecond)
	defer again.Stop()
	for {
		if c.known(ctx) >= transfers {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-again.C:
		}
	}
}

// known returns the number of transfers in the cluster, or -1 while some nodes have not loaded
// their transfers.
func (c *cluster) known(ctx context.Context) (n int) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.addresses[0][0]+"/v1/summary", http.NoBody)
	if err != nil {
		return -1
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return -1
	}
	defer res.Body.Close()
	var summary struct {
		Transfers  map[string]int
		Incomplete bool
	}
	err = json.NewDecoder(res.Body).Decode(&summary)
	if err != nil || res.StatusCode != http.StatusOK || summary.Incomplete {
		return -1
	}
	for _, some := range summary.Transfers {
		n += some
	}
	return n
}

// cpu returns the CPU time of each node in seconds, or 0 for a node that has exited.
func (c *cluster) cpu() (used [manyNodes]float64) {
	for i, node := range c.nodes {
		used[i] = node.cpu().Seconds()
	}
	return used
}

// cpuSince returns the CPU time, in seconds, used by the running nodes since an earlier call to cpu.
func (c *cluster) cpuSince(nodes [manyNodes]*server, before [manyNodes]float64) (total float64) {
	for i, used := range c.cpu() {
		if c.nodes[i] == nodes[i] {
			used -= before[i]
		}
		total += max(used, 0)
	}
	return total
}

// memory returns the total memory of all nodes, in MiB.
func (c *cluster) memory() (total int) {
	for _, node := range c.nodes {
		total += int(node.memory("VmRSS") / mib)
	}
	return total
}
