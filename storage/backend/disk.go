package backend

import (
	"errors"
	"io/fs"

	"godwit/storage/disk"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Disk is the disk that must be mounted to access a job's local source or destination. The zero value is always
// considered mounted.
type Disk struct {
	request.Disk
	// Code is dest.unmounted or source.unmounted.
	Code errcode.Code
}

// Check returns an error if nothing is mounted at the mount point, or if a different disk is known to be mounted there.
// No other code decides whether a disk is missing. On errors such as EIO, Check assumes that the disk is mounted and
// leaves it to the job to report the error.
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
