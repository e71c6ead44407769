package backend

import (
	"errors"
	"io/fs"

	"godwit/storage/disk"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Disk is the disk that work needs for a local end. The zero value is a disk that is always there.
type Disk struct {
	request.Disk
	// Code is dest.unmounted or source.unmounted.
	Code errcode.Code
}

// Check is the one judge of whether a disk is missing. It fails if nothing is mounted at the mount point, or a disk
// that is provably another. After an error such as EIO the disk counts as mounted, and the work meets that error itself.
func (d Disk) Check() *errcode.Error {
	if d.MountPoint == "" {
		return nil
	}
	mount, mounted, err := disk.MountAt(d.MountPoint)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil
	case !mounted:
		return errcode.Errorf(d.Code, "disk at %s is not mounted; mount it or, if it is permanently gone, run 'godwit "+
			"transfer rm ID' or 'godwit sync rm NAME' and then run the command again", d.MountPoint)
	case d.UUID != "" && d.Differs(request.Disk{MountPoint: d.MountPoint, UUID: mount.UUID(d.MountPoint)}):
		return errcode.Errorf(d.Code, "a different disk is now mounted at %s; "+
			"mount the original disk, or run the command again to use the new one", d.MountPoint)
	}
	return nil
}
