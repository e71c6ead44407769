//go:build unix

package filemove

import "syscall"

// sharedInode returns the inode of a regular local file, and whether it has several hard links.
func (f File) sharedInode() (id inode, shared bool) {
	var info syscall.Stat_t
	if !f.At.Scheme().IsLocal() || syscall.Lstat(f.At.Path(), &info) != nil {
		return inode{}, false
	}
	id = inode{device: uint64(info.Dev), number: info.Ino} //nolint:unconvert // the type depends on the system
	return id, info.Mode&syscall.S_IFMT == syscall.S_IFREG && info.Nlink > 1
}

// onOneDevice reports whether two local folders are on one device, or will be when they are created.
func onOneDevice(a, b File) bool { return a.nearestFolder().Dev == b.nearestFolder().Dev }

// nearestFolder stats a local folder or, if that fails, its nearest ancestor.
func (f File) nearestFolder() (info syscall.Stat_t) {
	if syscall.Stat(f.At.Path(), &info) != nil && f.At.Path() != "/" {
		return f.parent().nearestFolder()
	}
	return info
}
