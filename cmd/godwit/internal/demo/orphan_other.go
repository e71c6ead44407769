//go:build !linux

package demo

import "syscall"

// dieWithParent does nothing on systems without a parent-death signal. The child is killed when the
// demo ends, but not when the demo itself is killed.
func dieWithParent() *syscall.SysProcAttr { return nil }
