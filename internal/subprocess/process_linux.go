package subprocess

import (
	"errors"
	"os"
	"os/signal"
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
func signalGroup(leader int, sig syscall.Signal) { _ = syscall.Kill(-leader, sig) }

// killGroupOnExit makes the kernel kill a process group when this process ends, even by SIGKILL, or when done is called.
//
// When one end of a pipe is closed, the kernel signals the owner of the other end if that has O_ASYNC. This process
// holds both ends, the group owns both, and the signal is SIGKILL. The order in which they are closed thus does not
// matter, and no watcher process is needed. Errors are ignored, because the command can run without this protection.
func killGroupOnExit(leader int) (done func()) {
	var ends [2]int
	if unix.Pipe2(ends[:], unix.O_CLOEXEC) != nil {
		return func() {}
	}
	for _, fd := range ends {
		_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETOWN, -leader)
		_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETSIG, int(unix.SIGKILL))
		_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_ASYNC)
	}
	return func() { _ = errors.Join(unix.Close(ends[0]), unix.Close(ends[1])) }
}

// ReapOrphans reaps the processes that this process inherits as process 1. It never returns.
//
// The caller must have been locked to the main thread since initialization. The kernel assigns orphans to that thread,
// whereas a child belongs to the thread that started it. WNOTHREAD therefore leaves the exit codes of children to os/exec.
func ReapOrphans() {
	exited := make(chan os.Signal, 1)
	signal.Notify(exited, unix.SIGCHLD)
	for {
		if pid, _ := unix.Wait4(-1, nil, unix.WNOHANG|unix.WNOTHREAD, nil); pid <= 0 {
			<-exited
		}
	}
}
