package file

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// TestMissingFeatures covers the errors of file systems that have no links or no extended
// attributes.
func TestMissingFeatures(t *testing.T) {
	for name, errno := range map[string]syscall.Errno{"exFAT": unix.EPERM, "SMB": unix.EOPNOTSUPP, "rclone mount": unix.EIO} {
		if !isUnsupported(os.NewSyscallError("linkat", errno)) {
			t.Errorf("a link on %s", name)
		}
	}
	if err := attrError("fsetxattr", unix.EIO); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("an attribute on a mount by rclone: %v", err)
	}
	if isUnsupported(os.NewSyscallError("linkat", unix.ENOSPC)) || errors.Is(attrError("fsetxattr", unix.ENOSPC), errors.ErrUnsupported) {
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
