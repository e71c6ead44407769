package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// PunchHole frees the disk space of the first size bytes of f, which then read as zeros.
func PunchHole(f *os.File, size int64) error {
	return os.NewSyscallError("fallocate", unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, size))
}
