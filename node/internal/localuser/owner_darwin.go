package localuser

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"
)

// The socket table is a series of records that start with their length and kind, and are padded to 8 bytes. Each socket
// has a struct xinpcb_n with its addresses, followed by a struct xsocket_n with its user.
const (
	kindSocket    = 0x01 // XSO_SOCKET
	kindAddresses = 0x10 // XSO_INPCB
	headerSize    = 24   // struct xinpgen, which also ends the table
	minRecord     = 80   // covers the fields below

	remotePortOffset, localPortOffset = 16, 18
	versionOffset                     = 44
	remoteOffset, localOffset         = 48, 64
	uidOffset                         = 64

	versionIPv4 = 0x01 // INP_IPV4
)

// socketOwner returns the user of the TCP socket that is connected from local to remote.
func socketOwner(local, remote netip.AddrPort) (int, error) {
	table, err := unix.SysctlRaw("net.inet.tcp.pcblist_n")
	if err != nil {
		return 0, err
	}
	matches := false
	for at := headerSize; at+minRecord <= len(table); {
		record := table[at:]
		switch kind := binary.NativeEndian.Uint32(record[4:]); {
		case kind == kindAddresses:
			matches = endpoint(record, localOffset, localPortOffset) == local && endpoint(record, remoteOffset, remotePortOffset) == remote
		case kind == kindSocket && matches:
			return int(binary.NativeEndian.Uint32(record[uidOffset:])), nil
		}
		at += max(8, int(binary.NativeEndian.Uint32(record)+7)&^7)
	}
	return 0, errNoSocket
}

// endpoint decodes an address and a port of a struct xinpcb_n.
func endpoint(record []byte, addrOffset, portOffset int) netip.AddrPort {
	addr := netip.AddrFrom16([16]byte(record[addrOffset:]))
	if record[versionOffset]&versionIPv4 != 0 {
		addr = netip.AddrFrom4([4]byte(record[addrOffset+12:]))
	}
	return netip.AddrPortFrom(addr, binary.BigEndian.Uint16(record[portOffset:]))
}
