package sftp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Packet types, status codes and flags of SFTP version 3 (draft-ietf-secsh-filexfer-02).
const (
	packetInit     = 1
	packetVersion  = 2
	packetOpen     = 3
	packetClose    = 4
	packetRead     = 5
	packetWrite    = 6
	packetLstat    = 7
	packetFstat    = 8
	packetSetstat  = 9
	packetOpendir  = 11
	packetReaddir  = 12
	packetRemove   = 13
	packetMkdir    = 14
	packetRmdir    = 15
	packetRealpath = 16
	packetStat     = 17
	packetRename   = 18
	packetReadlink = 19
	packetStatus   = 101
	packetHandle   = 102
	packetData     = 103
	packetName     = 104
	packetAttrs    = 105
	packetExtended = 200

	packetExtendedReply = 201

	statusOK         = 0
	statusEOF        = 1
	statusNoSuchFile = 2
	statusDenied     = 3
	statusFailure    = 4
	// Statuses from later protocol versions, which servers also send.
	statusNoSuchPath     = 10
	statusWriteProtected = 12

	openRead      = 0x1
	openWrite     = 0x2
	openCreate    = 0x8
	openTruncate  = 0x10
	openExclusive = 0x20

	attrSize        = 0x1
	attrOwner       = 0x2
	attrPermissions = 0x4
	attrTimes       = 0x8
	attrExtended    = 0x80000000

	modeType    = 0o170000
	modeDir     = 0o040000
	modeRegular = 0o100000
	modeLink    = 0o120000

	extensionSync   = "fsync@openssh.com"
	extensionLimits = "limits@openssh.com"
	extensionRename = "posix-rename@openssh.com"
)

// headerSize is the size of a packet's length, type and ID fields.
const headerSize = 9

var errMalformed error = malformedError{}

type malformedError struct{}

func (malformedError) Error() string { return "invalid SFTP response" }

// As supports [errors.As]. Each caller gets its own *errcode.Error, which it may modify.
func (e malformedError) As(target any) bool {
	coded, ok := target.(**errcode.Error)
	if ok {
		*coded = errcode.Errorf(errcode.Protocol, "%s", e.Error())
	}
	return ok
}

// packet is an encoded request. Its length and ID are filled in when it is queued.
type packet []byte

// newPacket returns a request whose first argument is a path, a handle or the name of an extension.
func newPacket(kind byte, first string) packet {
	const room = 24 // for the numbers that may follow
	return packetIn(make([]byte, 0, headerSize+len(first)+room), kind, first)
}

// packetIn is like newPacket, but builds the packet in buffer.
func packetIn(buffer []byte, kind byte, first string) packet {
	return packet(append(buffer[:0], 0, 0, 0, 0, kind, 0, 0, 0, 0)).text(first)
}

func (p packet) kind() byte             { return p[4] }
func (p packet) text(s string) packet   { return appendString(p, s) }
func (p packet) uint32(n uint32) packet { return binary.BigEndian.AppendUint32(p, n) }
func (p packet) offset(n int64) packet  { return binary.BigEndian.AppendUint64(p, uint64(n)) }

// createMode appends the attributes of a new file or folder: its permissions, or none if mode is 0.
func (p packet) createMode(mode fs.FileMode) packet {
	if mode == 0 {
		return p.uint32(0)
	}
	return p.uint32(attrPermissions).uint32(uint32(mode.Perm()))
}

// openPacket returns an OPEN request. mode holds the permissions of a new file, or 0 for the server's default.
func openPacket(name string, flags uint32, mode fs.FileMode) packet {
	return newPacket(packetOpen, name).uint32(flags).createMode(mode)
}

func syncPacket(handle string) packet { return newPacket(packetExtended, extensionSync).text(handle) }

func modePacket(name string, mode fs.FileMode) packet {
	return newPacket(packetSetstat, name).uint32(attrPermissions).uint32(uint32(mode.Perm()))
}

func timePacket(name string, modified time.Time) packet {
	accessed := uint32(time.Now().Unix()) // a scratch disk may purge files that look unused
	return newPacket(packetSetstat, name).uint32(attrTimes).uint32(accessed).uint32(uint32(modified.Unix()))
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

// statusError is an error status returned by the server. Depending on the code, it matches [fs.ErrNotExist] or
// [fs.ErrPermission].
type statusError struct {
	code uint32
	text string
}

func (e *statusError) Error() string { return fmt.Sprintf("SFTP status %d: %.200q", e.code, e.text) }

// Is supports [errors.Is].
func (e *statusError) Is(target error) bool {
	switch e.code {
	case statusNoSuchFile, statusNoSuchPath:
		return target == fs.ErrNotExist
	case statusDenied, statusWriteProtected:
		return target == fs.ErrPermission
	}
	return false
}

// serverText formats the text of a status error as a message suffix. It returns "" if the text only restates the status
// code.
func serverText(err error) string {
	status, ok := errors.AsType[*statusError](err)
	if !ok {
		return ""
	}
	switch strings.ToLower(strings.Trim(status.text, " .\r\n")) {
	case "", "failure", "permission denied", "no such file":
		return ""
	}
	return fmt.Sprintf(" (%.200q)", status.text)
}

// isRefusal reports whether err is an error status from the server.
func isRefusal(err error) bool {
	if _, own := errors.AsType[*errcode.Error](err); own {
		return false
	}
	_, status := errors.AsType[*statusError](err)
	return status
}

// isFailure reports whether err is the generic failure status, which gives no reason.
func isFailure(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && status.code == statusFailure
}

// optional filters the error from a request that the server is allowed to reject. It returns nil for an error status,
// and any other error unchanged.
func optional(err error) error {
	if isRefusal(err) {
		return nil
	}
	return err
}

// attributes holds a file's SFTP attributes. Fields that the server omits are zero.
type attributes struct {
	size           int64
	hasSize        bool
	mode, modified uint32
	owner, group   uint32
	hasOwner       bool
	hasMode        bool
}

func (a attributes) kind() uint32       { return a.mode & modeType }
func (a attributes) perm() fs.FileMode  { return fs.FileMode(a.mode).Perm() }
func (a attributes) modTime() time.Time { return time.Unix(int64(a.modified), 0) }

// dirEntry is a folder entry.
type dirEntry struct {
	name string
	attributes
}

// info converts the entry to a backend.Info.
func (e dirEntry) info() backend.Info {
	info := backend.Info{Path: e.name, Size: content.UnknownSize, Mode: e.reportedMode()}
	if e.modified > 0 {
		info.ModTime = e.modTime()
		info.Precision = time.Second
	}
	switch e.kind() {
	case 0, modeRegular:
		if e.hasSize && e.size >= 0 {
			info.Size = e.size
		}
	case modeDir:
		info.Dir = true
	case modeLink:
		info.Link = true
	default:
		info.Special = true
	}
	return info
}

// isBlank reports whether a NAME packet has no names at all.
func isBlank(in cryptobyte.String) bool {
	var count uint32
	return in.ReadUint32(&count) && count == 0
}

// parseNames parses the entries of a NAME packet, without "." and "..".
func parseNames(in cryptobyte.String) ([]dirEntry, error) {
	var count uint32
	if !in.ReadUint32(&count) {
		return nil, errMalformed
	}
	var entries []dirEntry
	for range count {
		var name, long string
		if !readString(&in, &name) || !readString(&in, &long) {
			return nil, errMalformed
		}
		found, ok := parseAttributes(&in)
		if !ok {
			return nil, errMalformed
		}
		if found.kind() == 0 && long != name && len(long) > len("drwxrwxrwx") {
			found.mode |= map[byte]uint32{'-': modeRegular, 'd': modeDir, 'l': modeLink}[long[0]]
		}
		if name != "." && name != ".." {
			entries = append(entries, dirEntry{name, found})
		}
	}
	return entries, nil
}

func parseAttributes(in *cryptobyte.String) (a attributes, ok bool) {
	var flags, extensions uint32
	var size uint64
	ok = in.ReadUint32(&flags) &&
		(flags&attrSize == 0 || in.ReadUint64(&size)) &&
		(flags&attrOwner == 0 || (in.ReadUint32(&a.owner) && in.ReadUint32(&a.group))) &&
		(flags&attrPermissions == 0 || in.ReadUint32(&a.mode)) &&
		(flags&attrTimes == 0 || (in.Skip(4) && in.ReadUint32(&a.modified))) &&
		(flags&attrExtended == 0 || in.ReadUint32(&extensions))
	for ; ok && extensions > 0; extensions-- {
		var ignored string
		ok = readString(in, &ignored)
		ok = ok && readString(in, &ignored)
	}
	a.size = int64(size)
	a.hasSize = flags&attrSize != 0
	a.hasOwner = flags&attrOwner != 0
	a.hasMode = flags&attrPermissions != 0
	return a, ok
}
