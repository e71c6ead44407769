package file

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// openWithoutLinks opens a folder. It fails if the path contains a symlink, and always fails before Linux 5.6.
func openWithoutLinks(path string) (*os.File, error) {
	how := unix.OpenHow{Flags: unix.O_RDONLY | unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_NO_SYMLINKS}
	fd, err := unix.Openat2(unix.AT_FDCWD, path, &how)
	if err != nil {
		return nil, os.NewSyscallError("openat2", err)
	}
	return os.NewFile(uintptr(fd), path), nil
}

// readLinkIn returns the target of the symlink name in dir.
func readLinkIn(dir *os.File, name string) (string, error) {
	text := make([]byte, unix.PathMax)
	for {
		n, err := unix.Readlinkat(int(dir.Fd()), name, text)
		if err == nil {
			return string(text[:n]), nil
		}
		if !errors.Is(err, unix.EINTR) {
			return "", os.NewSyscallError("readlinkat", err)
		}
	}
}
