//go:build !linux

package disk

// IsFUSEView returns false, because only the mounts of Linux are recognized.
func IsFUSEView(string) bool { return false }
