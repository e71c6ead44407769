package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// PunchHole frees the disk space of a range of f, which then reads as zeros.
func PunchHole(f *os.File, offset, size int64) error {
	return os.NewSyscallError("fallocate", unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, size))
}
