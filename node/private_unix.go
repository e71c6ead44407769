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

// closeToOthers makes a socket's mode private before the socket is bound. Linux creates the socket
// file with that mode. Errors on other systems are ignored.
func closeToOthers(fd uintptr) { _ = syscall.Fchmod(int(fd), 0o600) }
