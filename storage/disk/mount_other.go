//go:build !linux

package disk

import "github.com/moby/sys/mountinfo"

// IsMountPoint reports whether a file system is mounted at a path.
func IsMountPoint(path string) (bool, error) { return mountinfo.Mounted(path) }
