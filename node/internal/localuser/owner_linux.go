package localuser

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	// loopbackIndex is the index of the loopback interface. A query for it also finds sockets without an interface.
	loopbackIndex = 1
	// noCookie makes a query match on addresses alone.
	noCookie = 1<<64 - 1
	// overflowUID is reported for every user who has no ID in this process's user namespace.
	overflowUID = 65534
)

// socketID is struct inet_diag_sockid; see sock_diag(7). Ports and addresses are in network byte order.
type socketID struct {
	LocalPort, RemotePort [2]byte
	Local, Remote         [16]byte
	Interface             uint32
	Cookie                uint64
}

// diagRequest is a netlink message with a struct inet_diag_req_v2.
type diagRequest struct {
	Header                 unix.NlMsghdr
	Family, Protocol, _, _ uint8
	States                 uint32
	ID                     socketID
}

// diagResponse is a netlink message with a struct inet_diag_msg.
type diagResponse struct {
	Header              unix.NlMsghdr
	_, State, _, _      uint8
	ID                  socketID
	_, _, _, UID, Inode uint32
}

// socketOwner returns the user of the TCP socket that is connected from local to remote.
func socketOwner(local, remote netip.AddrPort) (int, error) {
	found, err := findSocket(local, remote)
	switch {
	case err != nil:
		return 0, err
	case found.Header.Type != unix.SOCK_DIAG_BY_FAMILY:
		return 0, errNoSocket
	case found.Inode == 0: // the client closed its socket, which the kernel then attributes to root
		return 0, errNoSocket
	case found.State == unix.BPF_TCP_LISTEN: // the connection is gone, so the kernel matched a listener on its port
		return 0, errNoSocket
	case found.UID == overflowUID && !mapsAllUsers():
		return 0, errors.New("user has no ID in the node's user namespace")
	}
	return int(found.UID), nil
}

// findSocket looks up one socket. Unlike reading /proc/net/tcp, its cost does not grow with the number of sockets.
func findSocket(local, remote netip.AddrPort) (res diagResponse, err error) {
	req := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, ID: socketID{Interface: loopbackIndex, Cookie: noCookie}}
	req.Header = unix.NlMsghdr{Len: uint32(binary.Size(req)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	if local.Addr().Is4() { // also finds an IPv6 socket with mapped addresses
		req.Family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(req.ID.LocalPort[:], local.Port())
	binary.BigEndian.PutUint16(req.ID.RemotePort[:], remote.Port())
	copy(req.ID.Local[:], local.Addr().AsSlice())
	copy(req.ID.Remote[:], remote.Addr().AsSlice())

	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return res, os.NewSyscallError("open netlink socket", err)
	}
	kernel := os.NewFile(uintptr(fd), "netlink socket")
	defer kernel.Close()
	if err := binary.Write(kernel, binary.NativeEndian, req); err != nil {
		return res, err
	}
	// An error message quotes the request, which makes it longer than res too.
	err = binary.Read(kernel, binary.NativeEndian, &res)
	return res, err
}

// mapsAllUsers reports whether every user of the machine has an ID in this process's user namespace.
func mapsAllUsers() bool {
	ranges, _ := os.ReadFile("/proc/self/uid_map")
	return slices.Equal(strings.Fields(string(ranges)), []string{"0", "0", "4294967295"})
}
