//go:build unix

package disk

import (
	"io/fs"
	"syscall"
	"time"
)

// ChangeTime returns a file's ctime. Unlike the modification time, it cannot be preserved by a copy.
func ChangeTime(info fs.FileInfo) time.Time {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(statusTime(stat).Unix())
	}
	return info.ModTime()
}
