package demo

import "syscall"

// dieWithParent makes a child process exit with its parent, even if the parent is killed. The signal is sent when the
// thread that started the child exits (see PR_SET_PDEATHSIG in prctl(2)), but this program's threads exit only with the
// process.
func dieWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
