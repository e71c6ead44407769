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

// A disk is known by the UUID of its file system. Its device number changes when it is plugged in again, and the
// f_fsid of statfs is that number on XFS, 0 through FUSE, and new after each boot for a tmpfs.

// uuidFolder has a link to each block device, which udev names after its UUID.
const uuidFolder = "/dev/disk/by-uuid"

// uuidLifetime is how long a UUID is used without asking again. Before Linux 6.8, the next card in a reader has
// the same [Mount] as the last one, but nobody changes a card in so short a time.
const uuidLifetime = time.Second

// uuids saves each file of a copy the system calls that find the UUID.
var uuids struct {
	sync.Mutex
	since   time.Time
	byMount map[Mount]string
}

// UUID returns the UUID of the file system that is mounted at a point, in lower case and without hyphens. It returns
// "" if there is none that outlasts a reboot, as for a tmpfs or a network share, or if the system does not tell it.
func (m Mount) UUID(point string) string {
	if uuid, ok := m.cachedUUID(); ok {
		return uuid
	}
	uuid := m.findUUID(point)
	if now, err := MountOf(point); err != nil || now != m { // the response may be that of the empty mount point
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
	// The monotonic clock stands still while a laptop sleeps, and a card may be changed in that time.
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

// uuidSize is the size of a full UUID in bytes. FAT and NTFS have shorter serial numbers, which only udev tells.
const uuidSize = 16

// kernelUUID asks with FS_IOC_GETFSUUID, which Linux has since 6.10. That also works in a container without udev.
func kernelUUID(point string) string {
	const request = 0x80111500
	var response [1 + uuidSize]byte // the size, and then the UUID
	if ioctl(point, request, response[:]) != nil || response[0] != uuidSize {
		return ""
	}
	return hex.EncodeToString(response[1:])
}

// btrfsUUID asks with BTRFS_IOC_FS_INFO, because the files of btrfs do not have the number of their block device.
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

// ioctl makes a request for a folder. The size of response must be the one that is encoded in request.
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

// linkedUUID returns the name of the link in a folder that leads to a device. If two links do, one is left over from
// the last card, and neither can be trusted.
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
