//go:build !unix

package file

import "io/fs"

// identity returns only the modification time on this platform.
func identity(info fs.FileInfo) (inode uint64, changed int64) { return 0, info.ModTime().UnixNano() }

// Umask returns the conventional default of 022, because this platform has no umask.
func Umask() fs.FileMode { return 0o022 }

// isPrivate returns false, because the owner of a file is not known on this platform.
func isPrivate(fs.FileInfo) bool { return false }
