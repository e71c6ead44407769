//go:build linux || darwin

package shortage

import "syscall"

// FreeSpace returns how many bytes an unprivileged program may still write.
func FreeSpace(folder string) (float64, error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(folder, &st); err != nil {
		return 0, err
	}
	return float64(st.Bavail) * float64(st.Bsize), nil
}
