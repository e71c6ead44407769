//go:build !linux

package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// nonBlock is 0, because this platform uses no such open flag.
const nonBlock = 0

// openFile opens a file in the folder. os.Root prevents symlinks from escaping the folder.
func (f *folder) openFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	return f.OpenFile(name, flag, perm)
}

func (f *folder) setTimes(name string, t time.Time) error { return f.Chtimes(name, time.Now(), t) }

// reserve and startWriteback do nothing on this platform; they are optimizations for Linux.
func reserve(*os.File, int64) error { return nil }

func startWriteback(*os.File, int64, int64) {}

func cloneRange(_, _ *os.File, _, _ int64) bool { return false }

func isReserved(*os.File, int64) bool { return false }

func hasHoles(fs.FileInfo) bool { return false }

// renameNew is unsupported, because without a special system call a rename may replace a file.
func renameNew(*folder, string, string) error { return errors.ErrUnsupported }

// renameBetween renames a file, possibly into a different folder.
func renameBetween(from, to *objectFolder, replace bool) error {
	if !replace {
		return errors.ErrUnsupported
	}
	return os.Rename(filepath.Join(from.path, from.base), filepath.Join(to.path, to.base))
}

func duplicate(*os.File) *os.File { return nil }

func hasWriter(*os.File) bool { return false }

func isUnsupported(err error) bool { return errors.Is(err, errors.ErrUnsupported) }

func setAttr(*os.File, string, string) error { return errors.ErrUnsupported }

func getAttr(*os.File, string) (string, error) { return "", errors.ErrUnsupported }

func removeAttr(*os.File, string) {}

func readDefaultACL(string) []byte { return nil }

func cloneOwnerAndAttrs(*os.File, string, fs.FileInfo) {}

// mountOf returns "", because this platform does not identify mounts.
func mountOf(*os.File) string { return "" }

func bootID() string { return "" }
