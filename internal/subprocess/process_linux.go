package subprocess

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

const supported = true

// attributes returns the attributes that make a process the leader of its own group, and kill the
// process when the thread that started it ends.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// awaitExit waits until a child has ended, without reaping it.
func awaitExit(pid int) {
	for {
		err := unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return // any other error says that there is no such child any more
		}
	}
}

// signalGroup sends a signal to all processes of a group, if there are any.
func signalGroup(leader int, signal syscall.Signal) { _ = syscall.Kill(-leader, signal) }
