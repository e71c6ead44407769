package recordlog

import (
	"os"
	"path/filepath"
)

// FileSystem describes a file system that several machines may have mounted. Its zero value is a local one.
type FileSystem struct {
	Name string
	// POSIX reports that the processes of one machine can use it like a local one.
	POSIX bool
	// Coherent reports that all machines see the same content at all times.
	Coherent bool
}

// Refused reports whether [Open] refuses the file system.
func (f FileSystem) Refused() bool { return f.Name != "" && !f.Coherent }

// Exists reports whether the folder root has a log.
func Exists(root string) bool {
	_, err := os.Lstat(filepath.Join(root, logName))
	return err == nil
}
