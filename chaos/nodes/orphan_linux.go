package nodes

import "syscall"

// attributes returns attributes that put a process into its own group and kill it when the harness
// ends, even by a kill or a panic. The signal is sent when the thread that started the process
// exits (prctl(2), PR_SET_PDEATHSIG); threads of this program exit only with the program.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
