package disk

import "golang.org/x/sys/unix"

// Magic numbers of cluster file systems that are not part of Linux.
const (
	lustreMagic = 0x0bd00bd0
	gpfsMagic   = 0x47504653
	beegfsMagic = 0x19830326
)

// FileSystemOf returns the network file system that contains a folder. It returns the zero value if the file system is
// local or not recognized.
func FileSystemOf(folder string) FileSystem {
	var stat unix.Statfs_t
	if err := unix.Statfs(folder, &stat); err != nil {
		return FileSystem{}
	}
	switch uint32(stat.Type) {
	case unix.NFS_SUPER_MAGIC:
		return FileSystem{Name: "NFS", POSIX: true}
	case unix.SMB_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC:
		return FileSystem{Name: "SMB"}
	case unix.AFS_SUPER_MAGIC, unix.AFS_FS_MAGIC:
		return FileSystem{Name: "AFS"}
	case unix.CODA_SUPER_MAGIC:
		return FileSystem{Name: "Coda"}
	case unix.CEPH_SUPER_MAGIC:
		return FileSystem{Name: "Ceph", POSIX: true}
	case lustreMagic, gpfsMagic, beegfsMagic:
		return FileSystem{Name: "a cluster file system", POSIX: true, Coherent: true}
	case unix.V9FS_MAGIC:
		return FileSystem{Name: "9P"}
	}
	return FileSystem{}
}
