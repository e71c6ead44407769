//go:build !unix

package disk

// OpenFileLimit returns 0, because the open file limit is unknown on this platform.
func OpenFileLimit() int64 { return 0 }
