package file

import (
	"path/filepath"
	"slices"
	"strings"

	"godwit/storage"
	"godwit/storage/disk"
	"godwit/transfer/request"
)

// DiskOf returns the disk containing path, which need not exist. It returns the zero value for the root file system,
// and for a disk that contains one of [Config.Roots] or [Config.DataDir].
func (o *Backend) DiskOf(path string) request.Disk {
	mount, err := disk.MountOf(path)
	if err != nil {
		return o.findMount(path).identify()
	}
	last := o.lastMount.Load()
	if last == nil || last.path != path || !last.holder.Equal(mount) {
		last = &knownMount{path, mount, o.findMount(path)}
		o.lastMount.Store(last)
	}
	return last.identify()
}

// knownMount caches a folder's mount point to avoid looking it up for every file in a list. The entry becomes invalid
// when the mount containing the folder changes because a disk was mounted or unmounted.
type knownMount struct {
	path   string
	holder disk.Mount
	mountPoint
}

// mountPoint is a path and the file system mounted there. The zero value represents a disk that is always mounted.
type mountPoint struct {
	point string
	mount disk.Mount
}

func (m mountPoint) identify() request.Disk {
	if m.point == "" {
		return request.Disk{}
	}
	return request.Disk{MountPoint: m.point, UUID: m.mount.UUID(m.point)}
}

func (o *Backend) findMount(path string) mountPoint {
	point, err := realPath(path)
	holds := func(folder string) bool { return strings.HasPrefix(folder+"/", point+"/") }
	for err == nil && point != filepath.Dir(point) && !slices.ContainsFunc(o.anchors, holds) {
		if mount, mounted, _ := disk.MountAt(point); mounted {
			return mountPoint{point, mount}
		}
		point = filepath.Dir(point)
	}
	return mountPoint{}
}

// checkDisk returns an error if the job's disk is not mounted.
func (o *Backend) checkDisk(name string) error {
	if missing := o.disk.Check(); missing != nil {
		return &storage.Error{Op: "use", Name: name, Kind: storage.ErrUnavailable, Err: missing}
	}
	return nil
}
