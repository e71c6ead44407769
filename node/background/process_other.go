//go:build !unix

package background

import (
	"io/fs"
	"syscall"
)

// The functions below are stubs. These platforms lack file locks, so workers never start on them.

func newSession() *syscall.SysProcAttr { return nil }
func setUmask(fs.FileMode)             {}
func closeInherited()                  {}

// LeaveTerminal does nothing.
func LeaveTerminal() {}
