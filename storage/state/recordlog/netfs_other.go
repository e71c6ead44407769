//go:build !linux

package recordlog

// FileSystemOf returns the zero value, because this platform has no such check.
func FileSystemOf(string) FileSystem { return FileSystem{} }
