//go:build unix

package background

import (
	"io/fs"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// newSession detaches a child from the terminal, so that it gets neither Ctrl-C nor SIGHUP.
func newSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// LeaveTerminal detaches this process from the terminal. It has no effect on a process group leader.
func LeaveTerminal() { _, _ = unix.Setsid() }

func setUmask(mask fs.FileMode) { unix.Umask(int(mask)) }

// closeInherited closes file descriptors that the worker inherited from its parent command. Otherwise ssh, flock and
// shell command substitution would block until the worker exits. Descriptors that godwit opened itself are recognized
// by their close-on-exec flag and left open.
func closeInherited() {
	unix.CloseOnExec(workerLockFD)
	open, _ := os.ReadDir("/dev/fd") // without /dev/fd, the descriptors stay open
	for _, entry := range open {
		fd, err := strconv.Atoi(entry.Name())
		if err != nil || fd <= workerLockFD {
			continue
		}
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && flags&unix.FD_CLOEXEC == 0 {
			_ = unix.Close(fd) // nothing was written
		}
	}
}
