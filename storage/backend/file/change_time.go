package file

import (
	"io/fs"
	"time"
)

// ChangeTime returns when a file was last changed in any way, which a copy cannot take over from its original.
func ChangeTime(info fs.FileInfo) time.Time {
	_, changed := identity(info)
	return time.Unix(0, changed)
}
