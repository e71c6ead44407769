package file

import (
	"io/fs"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxAttr is Linux's size limit in bytes for an extended attribute's value, and for the list of attribute names.
const maxAttr = 64 << 10

// cloneOwnerAndAttrs copies the owner, group and extended attributes, including the ACL, from the file at path to f. It
// skips anything the user is not permitted to set.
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
