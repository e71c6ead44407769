//go:build unix

package node

import (
	"os"
	"syscall"
)

func ownedByUs(info os.FileInfo) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(st.Uid) == os.Getuid()
}

// closeToOthers sets a socket's mode to 0600 before it is bound, so that Linux creates the socket file with that mode.
// Errors, which occur on other systems, are ignored.
func closeToOthers(fd uintptr) { _ = syscall.Fchmod(int(fd), 0o600) }
