package file

import (
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// TestMissingFeatures covers the errors of file systems that have no links.
func TestMissingFeatures(t *testing.T) {
	for name, errno := range map[string]syscall.Errno{"exFAT": unix.EPERM, "SMB": unix.EOPNOTSUPP, "rclone mount": unix.EIO} {
		if !isUnsupported(os.NewSyscallError("linkat", errno)) {
			t.Errorf("a link on %s", name)
		}
	}
	if isUnsupported(os.NewSyscallError("linkat", unix.ENOSPC)) {
		t.Error("a full disk is no missing feature")
	}
}

func TestNotEveryFileSystemWithoutADeviceIsInMemory(t *testing.T) {
	f, err := os.Open("/proc")
	if err != nil {
		t.Skip(err)
	}
	defer f.Close()
	if isInMemory(f) {
		t.Error("/proc counts as tmpfs")
	}
}
