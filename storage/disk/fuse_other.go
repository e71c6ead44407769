//go:build !linux

package disk

// IsFUSEView returns false, because FUSE mounts are detected only on Linux.
func IsFUSEView(string) bool { return false }
