package file

import (
	"io/fs"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxAttr is the size in bytes that Linux allows for an extended attribute, and for the list of their names.
const maxAttr = 64 << 10

// cloneOwnerAndAttrs gives f the owner, the group and the extended attributes of the file at a path, which
// include its ACL. It omits what this user may not set.
func cloneOwnerAndAttrs(f *os.File, path string, original fs.FileInfo) {
	if stat, ok := original.Sys().(*syscall.Stat_t); ok {
		_ = f.Chown(-1, int(stat.Gid))
		_ = f.Chown(int(stat.Uid), -1)
	}
	buffer := make([]byte, maxAttr)
	n, err := unix.Listxattr(path, buffer)
	if err != nil {
		return
	}
	for name := range strings.SplitSeq(string(buffer[:n]), "\x00") {
		if size, err := unix.Getxattr(path, name, buffer); err == nil {
			_ = setAttr(f, name, string(buffer[:size]))
		}
	}
}
