package sftp

import (
	"encoding/binary"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Packet types, status codes and attribute flags of SFTP version 3 (draft-ietf-secsh-filexfer-02).
const (
	packetInit    = 1
	packetVersion = 2
	packetClose   = 4
	packetLstat   = 7
	packetOpendir = 11
	packetReaddir = 12
	packetStatus  = 101
	packetHandle  = 102
	packetName    = 104
	packetAttrs   = 105

	statusOK         = 0
	statusEOF        = 1
	statusNoSuchFile = 2
	statusDenied     = 3

	attrSize        = 0x1
	attrOwner       = 0x2
	attrPermissions = 0x4
	attrTimes       = 0x8
	attrExtended    = 0x80000000

	modeType    = 0o170000
	modeDir     = 0o040000
	modeRegular = 0o100000
	modeLink    = 0o120000
)

func malformed() error {
	return errcode.Errorf(errcode.ListFailed, "the server's response is not valid SFTP")
}

func appendString(packet []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint32(packet, uint32(len(s))), s...)
}

func readString(in *cryptobyte.String, s *string) bool {
	var size uint32
	var raw []byte
	ok := in.ReadUint32(&size) && in.ReadBytes(&raw, int(size))
	*s = string(raw)
	return ok
}

// dirEntry is an entry of a folder. typed is false if the server has not reported the entry's type.
type dirEntry struct {
	backend.Info
	typed bool
}

// parseNames parses the entries of a NAME packet, without "." and "..".
func parseNames(in cryptobyte.String) ([]dirEntry, error) {
	var count uint32
	if !in.ReadUint32(&count) {
		return nil, malformed()
	}
	var entries []dirEntry
	for range count {
		var name, long string
		if !readString(&in, &name) || !readString(&in, &long) {
			return nil, malformed()
		}
		entry, ok := parseAttributes(&in)
		if !ok {
			return nil, malformed()
		}
		entry.Path = name
		if !entry.typed && long != name && len(long) > len("drwxrwxrwx") {
			entry.setType(map[byte]uint32{'-': modeRegular, 'd': modeDir, 'l': modeLink}[long[0]])
		}
		if name != "." && name != ".." {
			entries = append(entries, entry)
		}
	}
	return entries, nil
}

func parseAttributes(in *cryptobyte.String) (entry dirEntry, ok bool) {
	var flags, mode, modified, extensions uint32
	var size uint64
	ok = in.ReadUint32(&flags) &&
		(flags&attrSize == 0 || in.ReadUint64(&size)) &&
		(flags&attrOwner == 0 || in.Skip(8)) &&
		(flags&attrPermissions == 0 || in.ReadUint32(&mode)) &&
		(flags&attrTimes == 0 || (in.Skip(4) && in.ReadUint32(&modified))) &&
		(flags&attrExtended == 0 || in.ReadUint32(&extensions))
	for ; ok && extensions > 0; extensions-- {
		var ignored string
		ok = readString(in, &ignored)
		ok = ok && readString(in, &ignored)
	}
	entry.Size = content.UnknownSize
	if flags&attrSize != 0 && int64(size) >= 0 {
		entry.Size = int64(size)
	}
	if modified > 0 {
		entry.ModTime = time.Unix(int64(modified), 0)
		entry.Precision = time.Second
	}
	entry.setType(mode & modeType)
	return entry, ok
}

func (e *dirEntry) setType(kind uint32) {
	e.typed = kind != 0
	if e.typed && kind != modeRegular {
		e.Dir = kind == modeDir
		e.Link = kind == modeLink
		e.Special = kind != modeDir && kind != modeLink
		e.Size = content.UnknownSize
	}
}
