//go:build !unix

package disk

// IsReadOnly always returns false, because write access cannot be checked on this platform.
func IsReadOnly(string) bool { return false }
