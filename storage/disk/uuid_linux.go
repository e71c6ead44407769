package disk

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A disk is identified by its file system's UUID. Its device number changes when it is reconnected, and the f_fsid from
// statfs is the device number on XFS, 0 on FUSE, and different after each boot on tmpfs.

// uuidFolder is where udev creates a link to each block device, named after its UUID.
const uuidFolder = "/dev/disk/by-uuid"

// uuidLifetime is how long a UUID is cached. Before Linux 6.8, a newly inserted memory card has the same [Mount] as the
// one it replaced, so this must be shorter than the time it takes to swap cards.
const uuidLifetime = time.Second

// uuids caches UUIDs to avoid repeating the system calls for every copied file.
var uuids struct {
	sync.Mutex
	since   time.Time
	byMount map[Mount]string
}

// UUID returns the UUID of the file system mounted at point, in lower case and without hyphens. It returns "" if there
// is no persistent UUID, as for a tmpfs or a network share, or if the system does not report it.
func (m Mount) UUID(point string) string {
	if uuid, ok := m.cachedUUID(); ok {
		return uuid
	}
	uuid := m.findUUID(point)
	if now, err := MountOf(point); err != nil || now != m { // the UUID may belong to the file system under the mount point
		return ""
	}
	uuids.Lock()
	defer uuids.Unlock()
	uuids.byMount[m] = uuid
	return uuid
}

func (m Mount) cachedUUID() (uuid string, ok bool) {
	uuids.Lock()
	defer uuids.Unlock()
	// Use the wall clock, because the monotonic clock stops while a laptop sleeps, and a memory card may be swapped
	// during that time.
	now := time.Now().Round(0)
	if now.Sub(uuids.since).Abs() >= uuidLifetime {
		uuids.since = now
		uuids.byMount = map[Mount]string{}
	}
	uuid, ok = uuids.byMount[m]
	return uuid, ok
}

func (m Mount) findUUID(point string) string {
	if unix.Major(m.device) == 0 {
		return btrfsUUID(point)
	}
	if uuid := kernelUUID(point); uuid != "" {
		return uuid
	}
	return linkedUUID(uuidFolder, m.device)
}

// uuidSize is the size of a full UUID in bytes. FAT and NTFS have shorter serial numbers, which are available only from
// udev.
const uuidSize = 16

// kernelUUID gets the UUID with FS_IOC_GETFSUUID, available since Linux 6.10. It also works in containers without udev.
func kernelUUID(point string) string {
	const request = 0x80111500
	var response [1 + uuidSize]byte // the size, and then the UUID
	if ioctl(point, request, response[:]) != nil || response[0] != uuidSize {
		return ""
	}
	return hex.EncodeToString(response[1:])
}

// btrfsUUID gets the UUID with BTRFS_IOC_FS_INFO, because btrfs files do not report their block device number.
func btrfsUUID(point string) string {
	const request, offset = 0x8400941f, 16
	var stat unix.Statfs_t
	if unix.Statfs(point, &stat) != nil || uint32(stat.Type) != unix.BTRFS_SUPER_MAGIC { //nolint:unconvert // the type depends on the architecture
		return ""
	}
	var response [1024]byte
	if ioctl(point, request, response[:]) != nil {
		return ""
	}
	return hex.EncodeToString(response[offset : offset+uuidSize])
}

// ioctl performs an ioctl on a folder. The size of response must match the size encoded in request.
func ioctl(folder string, request uintptr, response []byte) error {
	fd, err := unix.Open(folder, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), request, uintptr(unsafe.Pointer(&response[0]))); errno != 0 {
		return errno
	}
	return nil
}

// linkedUUID returns the name of the link in folder that points to a device. If there are several, it returns "",
// because one of them is a stale link from a previously inserted card.
func linkedUUID(folder string, device uint64) string {
	links, _ := os.ReadDir(folder)
	var names []string
	for _, link := range links {
		var stat unix.Stat_t
		if unix.Stat(filepath.Join(folder, link.Name()), &stat) == nil && uint64(stat.Rdev) == device { //nolint:unconvert // the type depends on the architecture
			names = append(names, link.Name())
		}
	}
	if len(names) != 1 {
		return ""
	}
	return strings.ToLower(strings.ReplaceAll(names[0], "-", ""))
}
