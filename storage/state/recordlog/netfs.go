package recordlog

import (
	"os"
	"path/filepath"
)

// FileSystem describes a file system that several machines may have mounted. Its zero value is a local one.
type FileSystem struct {
	Name string
	// POSIX reports whether processes on one machine can use it like a local file system.
	POSIX bool
	// Coherent reports whether all machines always see the same content.
	Coherent bool
}

// Refused reports whether [Open] rejects the file system.
func (f FileSystem) Refused() bool { return f.Name != "" && !f.Coherent }

// Exists reports whether the folder root contains a log.
func Exists(root string) bool {
	_, err := os.Lstat(filepath.Join(root, logName))
	return err == nil
}
