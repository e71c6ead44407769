package sftptest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"
)

// Request is an SFTP request.
type Request struct {
	// Type is the request's name in lower case, such as "open", "fstat", "fsync" or "posix-rename".
	Type string
	// Path is the request's first path argument or, for a request on a handle, the path that was opened.
	Path string
	// Offset and Length are set for read and write requests. Data is set for write requests.
	Offset, Length int64
	Data           []byte
	// Writes is true if the request opens a file for writing or uses a handle that was opened for writing.
	Writes bool
}

// Status is an SFTP status code.
type Status uint32

// Status codes used by tests.
const (
	OK          Status = 0
	EOF         Status = 1
	NoSuchFile  Status = 2
	Denied      Status = 3
	Failure     Status = 4
	Unsupported Status = 8
	NoSuchPath  Status = 10
	// Blank is a pseudo-status that makes the server send an empty response to a read or readdir request.
	Blank Status = 1000
	// Repeated is a pseudo-status that makes the server answer a readdir request with the same 100 names every time.
	Repeated Status = 1001
)

// An Interceptor handles a request, and may call serve to execute it. If it calls serve and returns
// OK, the client gets the server's real response. Otherwise the client gets the returned status.
// The requests of one session arrive one at a time and in order.
type Interceptor func(r Request, serve func()) Status

// Intercept routes all subsequent requests through intercept. Passing nil removes the interceptor. The test fails if
// the interceptor never replaces a response.
func (s *Server) Intercept(intercept Interceptor) {
	s.hits.Expect(intercept)
	s.interceptor.Store(&intercept)
}

// SFTP packet types, and the flag for opening a file for writing.
const (
	typeInit, typeOpen, typeExtended = 1, 3, 200
	typeStatus, typeHandle           = 101, 102
	typeName, typeAttrs              = 104, 105
	typeData, typeExtendedReply      = 103, 201
	flagWrite                        = 2
)

var requestNames = map[byte]string{
	typeOpen: "open",
	4:        "close",
	5:        "read",
	6:        "write",
	7:        "lstat",
	8:        "fstat",
	9:        "setstat",
	10:       "fsetstat",
	11:       "opendir",
	12:       "readdir",
	13:       "remove",
	14:       "mkdir",
	15:       "rmdir",
	16:       "realpath",
	17:       "stat",
	18:       "rename",
}

// relay forwards requests to the server and responses to the client until either side closes the connection.
func (s *Server) relay(client, server io.ReadWriter) {
	handles := map[string]Request{}
	deleteOnRead := &deleteOnReadSession{DeleteOnRead: s.deleteOnRead.Load(), dir: s.dir, downloads: map[string]bool{}}
	for {
		packet := readPacket(client)
		if len(packet) < 5 {
			return
		}
		var response []byte
		forward := func() {
			s.respell(packet)
			if writePacket(server, packet) {
				response = readPacket(server)
			}
		}
		if packet[0] == typeInit {
			forward()
			response = append(response, s.extensions()...)
		} else if r := parse(packet, handles); r.Type == "limits" {
			response = s.limits(packet[1:5])
		} else {
			status := cmp.Or(Status(s.HandleRefusal.Load()), Failure)
			if most := int(s.MaxHandles.Load()); most == 0 || len(handles) < most || (r.Type != "open" && r.Type != "opendir") {
				status = deleteOnRead.refusal(r)
			}
			if status == OK {
				status = s.decide(r, forward)
			}
			if response != nil {
				deleteOnRead.served(r, response)
			}
			if r.Type == "close" {
				handle, _ := cutString(packet[5:])
				delete(handles, handle)
			}
			if status != OK || response == nil {
				response = status.response(r, packet[1:5])
			} else if response[0] == typeHandle {
				handle, _ := cutString(response[5:])
				handles[handle] = r
			}
		}
		if !writePacket(client, response) {
			return
		}
	}
}

// respell rewrites the first path in a request to match the case of existing file names, if IgnoresCase is set.
func (s *Server) respell(packet []byte) {
	if !s.IgnoresCase.Load() || requestNames[packet[0]] == "" {
		return
	}
	path, _ := cutString(packet[5:])
	folder := s.dir
	for name := range bytes.SplitSeq(packet[9:][:len(path)], []byte("/")) {
		entries, _ := os.ReadDir(folder) // the folder may be missing
		for _, entry := range entries {
			if strings.EqualFold(entry.Name(), string(name)) {
				copy(name, entry.Name())
			}
		}
		folder += "/" + string(name)
	}
}

// response returns a packet with this status for the request with the given ID.
func (status Status) response(r Request, id []byte) []byte {
	if status == Blank {
		kind := map[string]byte{"read": typeData, "readdir": typeName}[r.Type]
		return slices.Concat([]byte{kind}, id, make([]byte, 4))
	}
	if status == Repeated {
		packet := binary.BigEndian.AppendUint32(slices.Concat([]byte{typeName}, id), 100)
		for i := range 100 {
			packet = append(packet, ssh.Marshal(struct {
				Name, Long string
				Attributes uint32
			}{Name: strconv.Itoa(i), Long: "-rw-r--r-- 1 0 0"})...)
		}
		return packet
	}
	code := binary.BigEndian.AppendUint32(nil, uint32(status))
	return slices.Concat([]byte{typeStatus}, id, code, make([]byte, 8)) // no message, no language
}

// limits returns the response to a limits@openssh.com request with the given ID.
func (s *Server) limits(id []byte) []byte {
	block := s.AnnouncedBlock.Load()
	limits := struct{ Packet, Read, Write, Handles uint64 }{Read: block, Write: block}
	return slices.Concat([]byte{typeExtendedReply}, id, ssh.Marshal(limits))
}

func (s *Server) decide(r Request, forward func()) Status {
	if r.Type == "fsync" {
		forward = func() {} // the library has none, and tests cut no power
	}
	if intercept := s.interceptor.Load(); intercept != nil && *intercept != nil {
		served := false
		status := (*intercept)(r, func() {
			served = true
			forward()
		})
		s.hits.Count(*intercept, status != OK || !served)
		return status
	}
	forward()
	return OK
}

// extensions returns the extensions to announce in addition to those of the SFTP library.
func (s *Server) extensions() (out []byte) {
	add := func(name string) { out = append(out, ssh.Marshal(struct{ Name, Version string }{name, "1"})...) }
	if !s.NoSync.Load() {
		add("fsync@openssh.com")
	}
	if s.OpenSSHExtensions.Load() {
		add("limits@openssh.com")
		add("lsetstat@openssh.com")
	}
	return out
}

func parse(packet []byte, handles map[string]Request) Request {
	r := Request{Type: requestNames[packet[0]]}
	first, rest := cutString(packet[5:])
	if packet[0] == typeExtended {
		r.Type = strings.TrimSuffix(first, "@openssh.com")
		first, rest = cutString(rest)
	}
	r.Path = first
	switch r.Type {
	case "open":
		r.Writes = len(rest) >= 4 && binary.BigEndian.Uint32(rest)&flagWrite != 0
	case "close", "read", "write", "fstat", "fsetstat", "readdir", "fsync":
		r.Path = handles[first].Path
		r.Writes = handles[first].Writes
	}
	if (r.Type == "write" || r.Type == "read") && len(rest) >= 12 {
		r.Offset = int64(binary.BigEndian.Uint64(rest))
		r.Length = int64(binary.BigEndian.Uint32(rest[8:]))
		r.Data = rest[12:]
	}
	return r
}

func cutString(b []byte) (string, []byte) {
	if len(b) < 4 || uint64(binary.BigEndian.Uint32(b)) > uint64(len(b)-4) {
		return "", nil
	}
	end := 4 + int(binary.BigEndian.Uint32(b))
	return string(b[4:end]), b[end:]
}

// readPacket returns the next packet without its length prefix, or nil at EOF.
func readPacket(r io.Reader) []byte {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil || length > 1<<20 {
		return nil
	}
	packet := make([]byte, length)
	if _, err := io.ReadFull(r, packet); err != nil {
		return nil
	}
	return packet
}

func writePacket(w io.Writer, packet []byte) bool {
	_, err := w.Write(append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(packet)), uint32(len(packet))), packet...))
	return err == nil
}
