package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// maxBacklog is the number of unfinished transfers at which a busyNode stops creating more.
const maxBacklog = 2 * transfersPerCall

// busyNode is a restartable godwit service that runs many tiny downloads.
type busyNode struct {
	*server
	program string
	work    workload
	// folder contains the data folder and the file root.
	folder string
	// prefix is prepended to the command line.
	prefix []string
	// flags are appended to the command line.
	flags []string
	url   string
	api   *client.Client
	// completed and total are the transfer counts from the last poll.
	completed, total int
	// peakDisk is the largest observed size of the data folder, in bytes.
	peakDisk int64
}

// newBusyNode returns a node without starting it. All benchmarks that use the same godwit binary share the node's
// folder.
func newBusyNode(p programs, work workload) *busyNode {
	name := fmt.Sprintf("node-%.8x", sha256.Sum256([]byte(p["godwit"])))
	return &busyNode{program: p["godwit"], work: work, folder: filepath.Join(work.shared, name)}
}

func (n *busyNode) data() string { return filepath.Join(n.folder, "data") }
func (n *busyNode) root() string { return filepath.Join(n.folder, "files") }

// clear removes the node's state and files.
func (n *busyNode) clear() error {
	if err := makeEmpty(n.folder); err != nil {
		return err
	}
	return makeEmpty(n.root())
}

// start starts the node, killing it first if it is running, and waits until it has loaded all its transfers.
func (n *busyNode) start(ctx context.Context) error {
	if n.server != nil {
		_ = killGroup(n.cmd) // it may have exited
		n.stop()
	}
	addr, err := freeAddr()
	if err != nil {
		return err
	}
	n.url = "http://" + addr
	if n.api, err = client.New(client.Config{Servers: []string{n.url}}); err != nil {
		return err
	}
	argv := slices.Concat(n.prefix, []string{
		n.program, "serve", "--data-dir", n.data(), "--file-root", n.root(),
		"--api-addr", addr, "--egress-allow", "127.0.0.1", "--log-level", "warn",
	}, n.flags)
	if n.server, err = startServer(ctx, "node", addr, n.work.state, command{argv: argv, env: n.work.defaultCollector()}); err != nil {
		return err
	}
	return n.awaitCounts(ctx, func() bool { return true })
}

// defaultCollector returns a tool's environment with GOGC and GOMEMLIMIT cleared.
func (work workload) defaultCollector() []string {
	return append(environment(work), "GOGC=", "GOMEMLIMIT=")
}

func (n *busyNode) close() {
	if n.server != nil {
		n.stop()
	}
}

// awaitCounts polls the transfer counts until done returns true.
func (n *busyNode) awaitCounts(ctx context.Context, done func() bool) error {
	return n.await(ctx, func() (bool, error) {
		summary, err := n.api.Summary(ctx)
		if err != nil || summary.GetIncomplete() {
			return false, nil //nolint:nilerr // the node is starting, or await notices its end
		}
		if summary.GetNeedsAttention() > 0 {
			return false, fmt.Errorf("transfers have failed: %v", summary.GetAttentionCodes())
		}
		n.completed = int(summary.GetTransfers()[pb.Transfer_COMPLETED.String()])
		n.total = 0
		for _, count := range summary.GetTransfers() {
			n.total += int(count)
		}
		if state, err := readTree(n.data()); err == nil { // a file may vanish during the walk
			n.peakDisk = max(n.peakDisk, state.bytes)
		}
		return done(), nil
	})
}

// run downloads tiny files until the node has completed count of them.
func (n *busyNode) run(ctx context.Context, count int) error {
	for first := n.completed; first < count; first += transfersPerCall {
		if err := n.awaitCounts(ctx, func() bool { return first-n.completed < maxBacklog }); err != nil {
			return err
		}
		if err := n.create(ctx, first, count, nil); err != nil {
			return err
		}
	}
	return n.awaitCounts(ctx, func() bool { return n.completed == count })
}

// queue creates downloads that start tomorrow.
func (n *busyNode) queue(ctx context.Context, count int) error {
	tomorrow := timestamppb.New(time.Now().Add(24 * time.Hour))
	for first := 0; first < count; first += transfersPerCall {
		if err := n.create(ctx, first, count, tomorrow); err != nil {
			return err
		}
	}
	return nil
}

// create makes one API call that creates up to transfersPerCall downloads numbered in [first, end).
func (n *busyNode) create(ctx context.Context, first, end int, start *timestamppb.Timestamp) error {
	req := &pb.CreateTransfersRequest{Brief: true}
	for i := first; i < min(first+transfersPerCall, end); i++ {
		t := n.work.tinyTransfer(i, n.root())
		t.StartTime = start
		req.Transfers = append(req.Transfers, t)
	}
	return createMany(ctx, n.api, req)
}
