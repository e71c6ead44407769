//go:build unix

package attach

import "syscall"

// grantingGroup returns a file's group if that group gives the user more access than others have, and otherwise -1.
func grantingGroup(path string, uid int) int {
	var stat syscall.Stat_t
	if syscall.Stat(path, &stat) != nil || int(stat.Uid) == uid {
		return -1
	}
	if granted := (stat.Mode >> 3) &^ stat.Mode & 0o7; granted == 0 {
		return -1
	}
	return int(stat.Gid)
}
