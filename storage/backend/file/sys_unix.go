//go:build unix

package file

import (
	"bytes"
	"io/fs"
	"os"
	"strconv"
	"sync"
	"syscall"

	"godwit/storage/disk"
)

// identity returns the inode of a file and the time of its last change of any kind, in
// nanoseconds.
func identity(info fs.FileInfo) (inode uint64, changed int64) {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Ino, disk.ChangeTime(info).UnixNano()
	}
	return 0, 0
}

// Umask returns the mask of this process.
func Umask() fs.FileMode {
	if mask, ok := readUmask(); ok {
		return mask
	}
	return probeUmask()
}

// readUmask reads the mask without changing it, which only Linux allows.
func readUmask() (mask fs.FileMode, ok bool) {
	status, _ := os.ReadFile("/proc/self/status")
	for line := range bytes.Lines(status) {
		if text, ok := bytes.CutPrefix(line, []byte("Umask:")); ok {
			mask, err := strconv.ParseUint(string(bytes.TrimSpace(text)), 8, 16)
			return fs.FileMode(mask) & fs.ModePerm, err == nil
		}
	}
	return 0, false
}

// probing keeps one call of probeUmask from restoring the temporary mask of another.
var probing sync.Mutex

// probeUmask sets another mask to learn the old one, and restores that. A file that another goroutine creates
// in between is private rather than public.
func probeUmask() fs.FileMode {
	probing.Lock()
	defer probing.Unlock()
	mask := syscall.Umask(0o077)
	syscall.Umask(mask)
	return fs.FileMode(mask) & fs.ModePerm
}
