//go:build !unix

package disk

import (
	"io/fs"
	"time"
)

// ChangeTime returns the modification time on this platform.
func ChangeTime(info fs.FileInfo) time.Time { return info.ModTime() }
