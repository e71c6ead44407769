package demo

import "syscall"

// dieWithParent makes a child process exit with its parent, even if the parent is killed. The
// signal is sent when the thread that started the child ends (prctl(2), PR_SET_PDEATHSIG), and
// threads of this program end only with the process.
func dieWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
