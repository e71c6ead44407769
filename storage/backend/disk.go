package backend

import "godwit/transfer/errcode"

// Disk is the disk that held a local end when its work was created. The zero value is a disk that is always there.
type Disk struct {
	MountPoint string
	// Code is dest.unmounted or source.unmounted.
	Code errcode.Code
}

// Unmounted returns the error for work that needs the disk while it is not mounted.
func (d Disk) Unmounted() *errcode.Error {
	return errcode.Errorf(d.Code, "the disk that was mounted at %s is not mounted; mount it or, if it is gone for good, "+
		"run 'godwit transfer rm ID' or 'godwit sync rm NAME' and then repeat the command", d.MountPoint)
}
