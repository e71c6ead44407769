package main

import (
	"context"
	"fmt"
	"path/filepath"

	"godwit/node/config"
)

// Transfer counts for the "history" benchmark at scale 1.
const (
	historyEnded   = 100_000
	historyWaiting = 50_000
)

// measureHistory measures the cost of queued and finished transfers. It leaves the node's folder in place for the
// "container" benchmark to reuse.
func measureHistory(ctx context.Context, p programs, work workload, scale float64) ([]figure, error) {
	perWaiting, err := measureWaiting(ctx, newBusyNode(p, work), scaledCount(historyWaiting, scale))
	if err != nil {
		return nil, err
	}
	n := newBusyNode(p, work)
	defer n.close()
	if err := n.startEmpty(ctx); err != nil {
		return nil, err
	}
	empty := n.memory("VmRSS")
	count := scaledCount(historyEnded, scale)
	if err := n.run(ctx, count); err != nil {
		return nil, err
	}
	running := n.cpu()
	if err := n.restartWith(ctx, count); err != nil {
		return nil, err
	}
	restart := n.cpu()
	perEnded := float64(n.memory("VmRSS")-empty) / float64(count)
	perDisk := float64(n.peakDisk) / float64(count)
	n.stop()
	url, path := work.tinyFile(count)
	get, err := n.command(ctx, "get", "-q", url, filepath.Join(n.root(), path))
	if err != nil {
		return nil, err
	}
	status, err := n.command(ctx, "status")
	if err != nil {
		return nil, err
	}
	return []figure{
		{name: "ended transfers", value: float64(count)},
		{name: "CPU that ran them, s", value: running.Seconds()},
		{name: "CPU of a restart after kill -9, % of that", value: 100 * restart.Seconds() / running.Seconds(), most: 2},
		{name: "memory per ended transfer after it, bytes", value: perEnded, most: float64(config.MemoryPerEnded), binding: true},
		{name: "memory per waiting transfer, bytes", value: perWaiting, most: float64(config.MemoryPerQueued), binding: true},
		{name: "peak disk per transfer, bytes", value: perDisk, most: float64(config.DiskPerTransfer), binding: true},
		{name: "CPU of one get without a service, ms", value: 1000 * get.cpu.Seconds()},
		{name: "CPU of status without a service, ms", value: 1000 * status.cpu.Seconds()},
	}, work.checkTinyFiles(n.root(), count+1)
}

// measureWaiting returns the memory used per queued transfer after a restart, in bytes.
func measureWaiting(ctx context.Context, n *busyNode, count int) (float64, error) {
	defer n.close()
	if err := n.startEmpty(ctx); err != nil {
		return 0, err
	}
	empty := n.memory("VmRSS")
	if err := n.queue(ctx, count); err != nil {
		return 0, err
	}
	if err := n.restartWith(ctx, count); err != nil {
		return 0, err
	}
	return float64(n.memory("VmRSS")-empty) / float64(count), nil
}

func (n *busyNode) startEmpty(ctx context.Context) error {
	if err := n.clear(); err != nil {
		return err
	}
	return n.start(ctx)
}

// restartWith restarts the node and checks that it has count transfers.
func (n *busyNode) restartWith(ctx context.Context, count int) error {
	if err := n.start(ctx); err != nil {
		return err
	}
	if n.total != count {
		return fmt.Errorf("the node has %d transfers after a restart, want %d", n.total, count)
	}
	return nil
}

// command measures a godwit command that uses the stopped node's data folder.
func (n *busyNode) command(ctx context.Context, args ...string) (sample, error) {
	argv := append([]string{n.program}, args...)
	return measure(ctx, command{argv: append(argv, "--data-dir", n.data()), env: n.work.defaultCollector()})
}
