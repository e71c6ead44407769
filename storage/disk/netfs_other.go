//go:build !linux

package disk

// FileSystemOf returns the zero value, because this platform has no such check.
func FileSystemOf(string) FileSystem { return FileSystem{} }
