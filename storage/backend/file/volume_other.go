//go:build !linux

package file

import (
	"io/fs"
	"os"
)

// volumeOf returns 0, because this platform cannot sync a whole volume.
func volumeOf(fs.FileInfo) volume { return 0 }

func syncVolume(volume, string, int64) error { return errSyncSeparately }

func writebackError(f *os.File) error { return f.Sync() }

func isInMemory(*os.File) bool { return false }
