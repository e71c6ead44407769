//go:build !linux

package nodes

import "syscall"

// attributes returns attributes that put a process into its own group. The process is killed when a
// scenario ends, but not when the harness itself is killed.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
