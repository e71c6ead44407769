//go:build linux || darwin

package disk

import "syscall"

// Space returns the number of bytes available to unprivileged users in a folder, and the total size of its disk.
func Space(folder string) (free, size float64, err error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(folder, &st); err != nil {
		return 0, 0, err
	}
	return float64(st.Bavail) * float64(st.Bsize), float64(st.Blocks) * float64(st.Bsize), nil
}
