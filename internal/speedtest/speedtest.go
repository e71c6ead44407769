// Package speedtest assigns tests to tiers and provides helpers that make them run faster.
package speedtest

import (
	"errors"
	"flag"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// Parallel sets the default of -parallel, for packages whose tests mostly wait. TestMain calls it.
func Parallel(tests int) {
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic(err)
	}
}

// Tests have small heaps, which Go would collect hundreds of times. A test binary that runs under the name of
// another program keeps the default, as that program would.
func init() {
	if os.Getenv("GOGC") == "" && strings.HasSuffix(os.Args[0], ".test") {
		debug.SetGCPercent(400)
	}
}

// Size returns usual, or small under the race detector. The detector makes a test ten times slower,
// and learns nothing from more repetitions of the same code.
func Size(usual, small int) int {
	if Race {
		return small
	}
	return usual
}

// The file system in memory, and the bytes that it must have free. That of a container is often tiny.
const (
	memory  = "/dev/shm"
	minFree = 2 << 30
)

// noExec is the flag of a Linux file system that cannot run programs, which some tests write.
const noExec = 8

// MemoryDir is like TempDir, but returns a folder in memory if the machine has one. There fsync
// takes no time.
func MemoryDir(tb testing.TB) string {
	tb.Helper()
	dir, err := makeMemoryDir()
	if err != nil {
		return tb.TempDir()
	}
	tb.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			tb.Error(err)
		}
	})
	return dir
}

// RunInMemory runs the tests with all their temporary files in memory, as in [MemoryDir], unless
// TMPDIR is set. It returns the exit code. TestMain calls it.
func RunInMemory(m *testing.M) int {
	if os.Getenv("TMPDIR") != "" {
		return m.Run()
	}
	dir, err := makeMemoryDir()
	if err != nil {
		return m.Run()
	}
	defer func() { _ = os.RemoveAll(dir) }()
	// Before Linux 6.6 this file system lacks extended attributes, which godwit and versitygw use.
	if unix.Setxattr(dir, "user.probe", []byte("1"), 0) != nil {
		return m.Run()
	}
	// Some servers of tests run as other users.
	if err := errors.Join(os.Chmod(dir, os.ModeSticky|0o777), os.Setenv("TMPDIR", dir)); err != nil {
		panic(err)
	}
	return m.Run()
}

func makeMemoryDir() (string, error) {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(memory, &fs); err != nil {
		return "", err
	}
	if uint64(fs.Bavail)*uint64(fs.Bsize) < minFree {
		return "", syscall.ENOSPC
	}
	if fs.Flags&noExec != 0 {
		return "", syscall.EACCES
	}
	return os.MkdirTemp(memory, "test-")
}
