package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// SyncData syncs the content and size of f, but not its timestamps.
func SyncData(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if err != unix.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
