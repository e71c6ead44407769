package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// longListLines is the number of URLs in the long list at scale 1.
const longListLines = 1_000_000

// longList writes a list of URLs and returns the command that downloads them.
func longList(p programs, work workload, lines int) (command, error) {
	list, err := writeTinyList(work, lines)
	argv := []string{p["godwit"], "get", "-q", "--no-progress", "--data-dir", work.state, "-i", list, work.to.url}
	return command{argv: argv, env: work.defaultCollector()}, err
}

// writeTinyList writes an input list with the given number of tiny files and returns its path.
func writeTinyList(work workload, lines int) (string, error) {
	f, err := os.Create(filepath.Join(filepath.Dir(work.state), "long.list"))
	if err != nil {
		return "", err
	}
	w := bufio.NewWriter(f)
	for i := range lines {
		url, path := work.tinyFile(i)
		fmt.Fprintf(w, "%s\t%s\n", url, filepath.Join(work.to.folder, path))
	}
	return f.Name(), errors.Join(w.Flush(), f.Close())
}

// measureListStart measures how long a download of a long URL list takes to produce its first file. It then starts a
// second run and interrupts it after a third of that time.
func measureListStart(ctx context.Context, p programs, work workload, scale float64) ([]figure, error) {
	lines := scaledCount(longListLines, scale)
	c, err := longList(p, work, lines)
	if err != nil {
		return nil, err
	}
	first, err := startProcess(ctx, "list", work.state, c)
	if err != nil {
		return nil, err
	}
	defer first.stop()
	began := time.Now()
	err = first.await(ctx, func() (bool, error) {
		found, _ := readTree(work.to.folder) // a file may be renamed during the walk
		return len(found.files) > 0, nil
	})
	if err != nil {
		return nil, err
	}
	start := sample{wall: time.Since(began), cpu: first.cpu(), rss: first.memory("VmHWM")}
	afterStart := first.interrupt()
	if err := work.reset(); err != nil {
		return nil, err
	}
	second, err := startProcess(ctx, "list", work.state, c)
	if err != nil {
		return nil, err
	}
	defer second.stop()
	if err := sleep(ctx, start.wall/3); err != nil {
		return nil, err
	}
	beforeStart := second.interrupt()
	return []figure{
		{name: "lines", value: float64(lines)},
		{name: "CPU until the first byte, s", value: start.cpu.Seconds(), most: 15},
		{name: "peak memory until then, MiB", value: float64(start.rss) / mib, most: 300},
		{name: "Ctrl-C before the first byte, s", value: beforeStart.Seconds(), most: 1},
		{name: "Ctrl-C after the first byte, s", value: afterStart.Seconds()},
	}, ctx.Err()
}

// interrupt sends SIGINT and returns how long the process took to exit.
func (s *server) interrupt() time.Duration {
	began := time.Now()
	_ = s.cmd.Process.Signal(os.Interrupt) // with a short list, it may have exited
	<-s.ended
	return time.Since(began)
}

// measureListEnd downloads the whole long list and verifies every file.
func measureListEnd(ctx context.Context, p programs, work workload, scale float64) ([]figure, error) {
	lines := scaledCount(longListLines, scale)
	c, err := longList(p, work, lines)
	if err != nil {
		return nil, err
	}
	took, err := measure(ctx, c)
	if err != nil {
		return nil, err
	}
	return []figure{
		{name: "files, all checked", value: float64(lines)},
		{name: "time, s", value: took.wall.Seconds()},
		{name: "CPU, s", value: took.cpu.Seconds()},
		{name: "peak memory, MiB", value: float64(took.rss) / mib, most: 1024},
	}, work.checkTinyFiles(work.to.folder, lines)
}
