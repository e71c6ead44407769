package nodes

import "syscall"

// attributes returns process attributes that put the child in its own process group and kill it when the harness exits,
// even if the harness is killed or panics. The signal is sent when the thread that started the child exits (see
// PR_SET_PDEATHSIG in prctl(2)), but this program's threads live as long as the program does.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
