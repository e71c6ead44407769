package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// PunchHole frees the disk space of the first size bytes of f, which then read as zeros.
func PunchHole(f *os.File, size int64) error {
	// Package unix has no type for fpunchhole_t, but Fstore_t begins with fields of the same layout.
	return os.NewSyscallError("fcntl", unix.FcntlFstore(f.Fd(), unix.F_PUNCHHOLE, &unix.Fstore_t{Length: size}))
}
