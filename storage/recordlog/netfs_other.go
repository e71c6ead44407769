//go:build !linux

package recordlog

// networkFileSystem returns "", because this platform has no such check.
func networkFileSystem(string) string { return "" }
