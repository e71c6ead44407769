package disk

import "golang.org/x/sys/unix"

// IsFUSEView reports whether a file is on a FUSE mount that may expose files from another location, such as rclone or
// sshfs. Block device mounts, such as exFAT or NTFS, do not count.
func IsFUSEView(path string) bool {
	var mount unix.Statfs_t
	if unix.Statfs(path, &mount) != nil || mount.Type != unix.FUSE_SUPER_MAGIC {
		return false
	}
	var file unix.Stat_t
	return unix.Stat(path, &file) != nil || unix.Major(uint64(file.Dev)) == 0 //nolint:unconvert // the type depends on the architecture
}
