//go:build !linux

package node

// fileFeatures returns nil, because the stores use no optional file system features on this system.
func fileFeatures(string) []feature { return nil }
