//go:build unix

package disk

import (
	"io/fs"
	"syscall"
	"time"
)

// ChangeTime returns when a file was last changed in any way, which a copy cannot take over from its original.
func ChangeTime(info fs.FileInfo) time.Time {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(statusTime(stat).Unix())
	}
	return info.ModTime()
}
