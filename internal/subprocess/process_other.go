//go:build !linux

package subprocess

import "syscall"

// supported is false on systems that cannot wait for a child without reaping it. The child's process ID could then be
// reused, so killing its process group would not be safe.
const supported = false

func attributes() *syscall.SysProcAttr { return nil }

func awaitExit(int) {}

func signalGroup(int, syscall.Signal) {}

func watchSession(int) (done func(spare bool)) { return func(bool) {} }

// ReapOrphans blocks forever. Orphaned processes are reaped only on Linux.
func ReapOrphans() { select {} }
