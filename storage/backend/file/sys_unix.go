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

// identity returns a file's inode number and its ctime in nanoseconds.
func identity(info fs.FileInfo) (inode uint64, changed int64) {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Ino, disk.ChangeTime(info).UnixNano()
	}
	return 0, 0
}

// Umask returns the process's umask.
func Umask() fs.FileMode {
	if mask, ok := readUmask(); ok {
		return mask
	}
	return probeUmask()
}

// readUmask reads the umask without changing it. This works only on Linux.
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

// probing serializes probeUmask, so that one call does not restore another's temporary umask.
var probing sync.Mutex

// probeUmask reads the umask by setting a temporary one and restoring the original. The temporary umask is restrictive,
// so a file that another goroutine creates in between is private.
func probeUmask() fs.FileMode {
	probing.Lock()
	defer probing.Unlock()
	mask := syscall.Umask(0o077)
	syscall.Umask(mask)
	return fs.FileMode(mask) & fs.ModePerm
}

// isPrivate reports whether a file is a regular file of this user that has no other name, and that not everyone may
// write. Its group may, because Kubernetes and "chmod -R g+w" grant that for all files of a shared folder.
func isPrivate(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	isOwn := ok && int(stat.Uid) == os.Geteuid() && stat.Nlink <= 1
	return isOwn && info.Mode().IsRegular() && info.Mode().Perm()&0o002 == 0
}
