package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
)

// Memory limit and transfer counts for the "container" benchmark. The scale applies to the number of tiny files and the
// size of the large ones.
const (
	containerLimit = 512 * mib
	containerTiny  = 300_000
	containerLarge = 32
)

// measureContainer runs a node in a memory-limited cgroup. The large copies run last, when the transfer history is
// largest. If the "history" benchmark ran earlier, the node reuses its state.
func measureContainer(ctx context.Context, p programs, work workload, scale float64) (_ []figure, err error) {
	cgroup, err := makeCgroup(containerLimit)
	if err != nil {
		return nil, fmt.Errorf("%w: no memory cgroup can be created: %w", errSkipped, err)
	}
	n := newBusyNode(p, work)
	defer func() {
		n.close()
		err = errors.Join(err, os.Remove(cgroup), os.RemoveAll(n.folder))
	}()
	n.prefix = inCgroup(cgroup)
	if err := os.MkdirAll(n.root(), 0o755); err != nil {
		return nil, err
	}
	if err := n.start(ctx); err != nil {
		return nil, err
	}
	tiny := max(scaledCount(containerTiny, scale), n.completed)
	if err := n.run(ctx, tiny); err != nil {
		return nil, err
	}
	if err := n.copyLarge(ctx); err != nil {
		return nil, err
	}
	peak := float64(n.memory("VmHWM"))
	formula := float64(config.BaseMemory + config.DefaultMemoryBudget + config.MemoryPerEnded*config.ByteSize(n.completed))
	return []figure{
		{name: "ended transfers", value: float64(n.completed)},
		{name: "CPU, s", value: n.cpu().Seconds()},
		{name: "peak memory, MiB", value: peak / mib},
		{name: "the formula, MiB", value: formula / mib},
		{name: "peak memory / the formula", value: peak / formula, least: 0.75, most: 1.25, binding: true},
	}, work.checkTinyFiles(n.root(), tiny)
}

// copyLarge copies the large file to the destination under many names at once, and checks the copies.
func (n *busyNode) copyLarge(ctx context.Context) error {
	var copies []*pb.Transfer
	for i := range containerLarge {
		copies = append(copies, &pb.Transfer{
			Source:      &pb.Endpoint{Url: n.work.from.url + largeFolder + strconv.Itoa(i)},
			Destination: &pb.Endpoint{Url: n.work.to.url + strconv.Itoa(i)},
		})
	}
	if err := createTransfers(ctx, n.api, copies); err != nil {
		return err
	}
	want := n.completed + containerLarge
	if err := n.awaitCounts(ctx, func() bool { return n.completed == want }); err != nil {
		return err
	}
	buffer := make([]byte, 256*kib)
	for i := range containerLarge {
		if err := sameContent(filepath.Join(n.work.from.folder, largeName), filepath.Join(n.work.to.folder, strconv.Itoa(i)), buffer); err != nil {
			return fmt.Errorf("wrong result: %w", err)
		}
	}
	return nil
}

// inCgroup returns a command-line prefix that runs a command in the given cgroup.
func inCgroup(folder string) []string {
	return shell(`echo $$ >"$1/cgroup.procs" && shift && exec "$@"`, folder)
}

// makeCgroup creates a child of this process's cgroup with a memory limit and no swap, and returns its path.
func makeCgroup(limit int64) (string, error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	var parent string
	limitFile := "memory.max"
	swapFile := "memory.swap.max"
	for line := range strings.Lines(string(own)) {
		line = strings.TrimSpace(line)
		if _, path, version1 := strings.Cut(line, ":memory:"); version1 {
			parent = "memory" + path
			limitFile = "memory.limit_in_bytes"
			swapFile = "memory.swappiness"
			break
		}
		if path, version2 := strings.CutPrefix(line, "0::"); version2 {
			parent = path
		}
	}
	folder, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup", parent), "godwit-bench-")
	if err != nil {
		return "", err
	}
	set := func(name string, value int64) error {
		f, err := os.OpenFile(filepath.Join(folder, name), os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = fmt.Fprint(f, value)
		return errors.Join(err, f.Close())
	}
	if err := set(limitFile, limit); err != nil {
		return "", errors.Join(err, os.Remove(folder))
	}
	_ = set(swapFile, 0) // absent on kernels without swap
	return folder, nil
}
