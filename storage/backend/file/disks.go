package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/storage"
	"godwit/storage/disk"
)

// MountPoint returns the mount point of the disk that holds a path, which need not exist. It returns "" for the
// root file system, and for a disk that holds a root or [Config.DataDir].
func (o *Backend) MountPoint(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return o.findMountPoint(path)
	}
	last := o.lastMount.Load()
	if last == nil || last.path != path || !os.SameFile(last.info, info) {
		last = &knownMount{path, info, o.findMountPoint(path)}
		o.lastMount.Store(last)
	}
	return last.point
}

// knownMount saves the files of a list from searching the mount point of their folder again. After a disk has been
// mounted or unmounted, the path names another folder than info.
type knownMount struct {
	path  string
	info  fs.FileInfo
	point string
}

func (o *Backend) findMountPoint(path string) string {
	point, err := realPath(path)
	holds := func(folder string) bool { return strings.HasPrefix(folder+"/", point+"/") }
	for err == nil && point != filepath.Dir(point) && !slices.ContainsFunc(o.anchors, holds) {
		if mounted, _ := disk.IsMountPoint(point); mounted {
			return point
		}
		point = filepath.Dir(point)
	}
	return ""
}

// checkDisk fails if the disk on which the work began is not mounted. It compares no device numbers, because those
// change with a reboot. After an error such as EIO the disk counts as mounted, and the call itself meets that error.
func (o *Backend) checkDisk(name string) error {
	if o.disk.MountPoint == "" {
		return nil
	}
	if mounted, err := disk.IsMountPoint(o.disk.MountPoint); mounted || (err != nil && !errors.Is(err, fs.ErrNotExist)) {
		return nil
	}
	return &storage.Error{Op: "use", Name: name, Kind: storage.ErrUnavailable, Err: o.disk.Unmounted()}
}
