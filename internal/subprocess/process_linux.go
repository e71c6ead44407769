package subprocess

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

const supported = true

// attributes returns process attributes that start the child in its own session and process group, and kill it when its
// parent thread exits.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
}

// awaitExit waits for a child to exit, without reaping it.
func awaitExit(pid int) {
	for {
		err := unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return // any other error means that the child is gone
		}
	}
}

// signalGroup sends a signal to all processes of a group, if there are any.
func signalGroup(leader int, sig syscall.Signal) { _ = syscall.Kill(-leader, sig) }

// killSession is a shell script that blocks until it reads a line or EOF. Unless the line is "true", it then kills
// every process group in session $0. In /proc/PID/stat, the program name is followed by the state, parent, group and
// session. The field count check skips processes whose name contains a newline.
const killSession = `read -r spare && [ "$spare" = true ] && exit
for stat in /proc/[0-9]*/stat; do
	read -r line <"$stat" || continue
	set -- ${line##*) }
	[ $# -gt 20 ] && [ "$4" = "$0" ] && kill -9 "-$3"
done`

// watchSession starts a process that kills a session when this process ends, even by SIGKILL, or when done is called
// with false. A signal to the leader's group is not enough, because programs such as timeout start a group of their own.
// Errors are ignored, because the command can run without this protection.
func watchSession(leader int) (done func(spare bool)) {
	watcher := exec.Command("/bin/sh", "-c", killSession, strconv.Itoa(leader))
	watcher.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // must survive a signal to the node's process group
	stdin, err := watcher.StdinPipe()
	if err != nil || watcher.Start() != nil {
		return func(bool) {}
	}
	return func(spare bool) {
		_, _ = fmt.Fprintln(stdin, spare)
		_ = watcher.Wait()
	}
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
