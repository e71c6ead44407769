package submit

import (
	"io"
	"syscall"

	"golang.org/x/sys/unix"
)

// pipeSize is the capacity that growPipe requests. The default of 64 KiB makes the writer and the reader wake each
// other so often that a fast download takes a quarter longer. More than 256 KiB gains nothing.
const pipeSize = 256 << 10

// growPipe raises the capacity of w if it is a pipe. It ignores errors, because the size only affects speed.
func growPipe(w io.Writer) {
	file, ok := w.(syscall.Conn)
	if !ok {
		return
	}
	conn, err := file.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Control(func(fd uintptr) {
		if size, err := unix.FcntlInt(fd, unix.F_GETPIPE_SZ, 0); err == nil && size < pipeSize {
			_, _ = unix.FcntlInt(fd, unix.F_SETPIPE_SZ, pipeSize)
		}
	})
}
