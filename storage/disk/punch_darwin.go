package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// PunchHole frees the disk space of a range of f, which then reads as zeros.
func PunchHole(f *os.File, offset, size int64) error {
	// Package unix has no type for fpunchhole_t, but Fstore_t begins with fields of the same layout.
	return os.NewSyscallError("fcntl", unix.FcntlFstore(f.Fd(), unix.F_PUNCHHOLE, &unix.Fstore_t{Offset: offset, Length: size}))
}
