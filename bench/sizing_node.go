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

// maxBacklog is how many transfers may wait before a busyNode gets more.
const maxBacklog = 2 * transfersPerCall

// busyNode is a service that is fed with tiny downloads, and that can be restarted.
type busyNode struct {
	*server
	program string
	work    workload
	// folder has the data folder and the file root.
	folder string
	// prefix is put before the command line.
	prefix []string
	// flags are added to the command line.
	flags []string
	url   string
	api   *client.Client
	// completed and total are the numbers of transfers when the node was last asked.
	completed, total int
	// peakDisk is the largest size of the data folder that was seen, in bytes.
	peakDisk int64
}

// newBusyNode returns a node that does not run yet. Each program has one folder for all rows.
func newBusyNode(p programs, work workload) *busyNode {
	name := fmt.Sprintf("node-%.8x", sha256.Sum256([]byte(p["godwit"])))
	return &busyNode{program: p["godwit"], work: work, folder: filepath.Join(work.shared, name)}
}

func (n *busyNode) data() string { return filepath.Join(n.folder, "data") }
func (n *busyNode) root() string { return filepath.Join(n.folder, "files") }

// clear removes the state and the files of the node.
func (n *busyNode) clear() error {
	if err := makeEmpty(n.folder); err != nil {
		return err
	}
	return makeEmpty(n.root())
}

// start starts the node, or kills and restarts it, and waits until it knows all its transfers.
func (n *busyNode) start(ctx context.Context) error {
	if n.server != nil {
		_ = killGroup(n.cmd) // it may have ended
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

// defaultCollector returns the environment of a tool, without the caller's settings for Go's garbage collector.
func (work workload) defaultCollector() []string {
	return append(environment(work), "GOGC=", "GOMEMLIMIT=")
}

func (n *busyNode) close() {
	if n.server != nil {
		n.stop()
	}
}

// awaitCounts updates the numbers of transfers until done returns true.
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

// create makes one call, for downloads with numbers from first and below end.
func (n *busyNode) create(ctx context.Context, first, end int, start *timestamppb.Timestamp) error {
	req := &pb.CreateTransfersRequest{Brief: true}
	for i := first; i < min(first+transfersPerCall, end); i++ {
		t := n.work.tinyTransfer(i, n.root())
		t.StartTime = start
		req.Transfers = append(req.Transfers, t)
	}
	return createMany(ctx, n.api, req)
}
