// Package speedtest trades memory for the time that tests take.
package speedtest

import (
	"flag"
	"os"
	"runtime/debug"
	"strconv"
	"syscall"
	"testing"
)

// Parallel sets the default of -parallel, for packages whose tests mostly wait. TestMain calls it.
func Parallel(tests int) {
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic(err)
	}
}

// CollectLess makes garbage collections rarer, unless GOGC is set. TestMain calls it.
func CollectLess() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
}

// The file system in memory, and the bytes that it must have free. That of a container is often tiny.
const (
	memory  = "/dev/shm"
	minFree = 2 << 30
)

// MemoryDir is like TempDir, but returns a folder in memory if the machine has one. There fsync
// takes no time, and programs may not be executable.
func MemoryDir(tb testing.TB) string {
	tb.Helper()
	var fs syscall.Statfs_t
	if err := syscall.Statfs(memory, &fs); err != nil || uint64(fs.Bavail)*uint64(fs.Bsize) < minFree {
		return tb.TempDir()
	}
	dir, err := os.MkdirTemp(memory, "godwit-test-") //nolint:usetesting // TempDir cannot choose the file system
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
