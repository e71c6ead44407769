//go:build !unix

package background

import (
	"io/fs"
	"syscall"
)

// These systems have no file locks either, so no worker starts there.

func newSession() *syscall.SysProcAttr { return nil }
func setUmask(fs.FileMode)             {}
func closeInherited()                  {}

// LeaveTerminal does nothing.
func LeaveTerminal() {}
