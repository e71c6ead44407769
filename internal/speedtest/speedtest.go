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

// Parallel sets the default value of the -parallel flag. Call it from TestMain in packages whose tests spend most of
// their time waiting.
func Parallel(tests int) {
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic(err)
	}
}

// Raise the GC threshold, because tests have small heaps that would otherwise be collected hundreds of times. A test
// binary that is standing in for another program keeps the default.
func init() {
	if os.Getenv("GOGC") == "" && strings.HasSuffix(os.Args[0], ".test") {
		debug.SetGCPercent(400)
	}
}

// Size returns small if the race detector is enabled, and usual otherwise. The detector slows tests down tenfold, and
// extra iterations of the same code do not help it find races.
func Size(usual, small int) int {
	if Race {
		return small
	}
	return usual
}

// memory is the path of the in-memory file system. It is used only if it has minFree bytes available, because it is
// often tiny in containers.
const (
	memory  = "/dev/shm"
	minFree = 2 << 30
)

// noExec is the Linux ST_NOEXEC mount flag. It matters because some tests write programs and then run them.
const noExec = 8

// MemoryDir is like TempDir, but uses an in-memory file system if one is available, so that fsync is fast.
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
	// Make the directory world-writable, because some test servers run as other users.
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
