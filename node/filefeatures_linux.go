package node

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// fileFeatures probes a folder for the optional file system features that the file backend can use.
func fileFeatures(folder string) []feature {
	nameless := feature{name: "nameless files", detail: "unnamed temporary files (O_TMPFILE) are supported"}
	fd, err := unix.Open(folder, unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, 0o600)
	if err != nil {
		nameless.detail = "file system does not support O_TMPFILE; using named temporary files"
	} else {
		nameless.there = true
		// Nothing was written.
		_ = unix.Close(fd)
	}
	return []feature{nameless, attributes(folder)}
}

func attributes(folder string) feature {
	out := feature{name: "attributes", detail: "file system does not support extended attributes; using a journal file"}
	f, err := os.CreateTemp(folder, ".godwit-probe-*")
	if err != nil {
		out.detail = "cannot create a test file"
		return out
	}
	defer func() { _ = errors.Join(f.Close(), os.Remove(f.Name())) }()
	if unix.Fsetxattr(int(f.Fd()), "user.godwit.probe", []byte("1"), 0) == nil {
		out.there = true
		out.detail = "extended attributes are supported"
	}
	return out
}
