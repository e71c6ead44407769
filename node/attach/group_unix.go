//go:build unix

package attach

import "syscall"

// groupOf returns the group of a file, or -1.
func groupOf(path string) int {
	var stat syscall.Stat_t
	if syscall.Stat(path, &stat) != nil {
		return -1
	}
	return int(stat.Gid)
}
