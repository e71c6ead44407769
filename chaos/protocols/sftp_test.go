//go:build integration

package protocols

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/crypto/ssh"

	"godwit/actors"
	"godwit/storage/backend/sftp"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var sftpDown = subject{
	name: "sftp-down",
	draw: func(r *rand.Rand) faults {
		f := drawFaults(r, drawSize(r), []string{"fstat", "stat", "close", "reopen"})
		f.InPlace = f.InPlace && f.TimeLie != absent
		if f.TimeLie == absent && f.Checksum {
			f.ChangeAfter = -1
		}
		return f
	},
	mustComplete: func(f *faults) bool {
		again := len(f.Cuts) > 0 || f.changes() || f.SizeLie != truthful
		return fileServerMustComplete(f) && (f.Refuse != "reopen" || !again)
	},
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		address := startSFTP(w, cfg)
		return func(s *scenario, spec *request.Spec) { spec.Source.Place = place.Of(address(s, spec)) }
	},
}

// The variants of an SFTP server that takes uploads.
func (f *faults) losesUnsynced() bool { return f.Variant%2 == 0 }
func (f *faults) appends() bool       { return f.Variant%5 == 0 }
func (f *faults) offersSync() bool    { return f.Variant%3 != 0 }

var sftpUp = subject{
	name: "sftp-up", upload: true,
	draw: func(r *rand.Rand) faults {
		return drawFaults(r, drawSize(r), []string{"fstat", "stat", "setstat", "fsync", "rename", "posix-rename", "remove", "read", "reopen", "close"})
	},
	mustComplete: func(f *faults) bool {
		needed := f.Refuse == "rename" || f.Refuse == "close" || f.Refuse == "stat"
		return !f.changes() && f.SizeLie == truthful && !needed && (f.Refuse == "" || len(f.Cuts) == 0)
	},
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		address := startSFTP(w, cfg)
		w.result = func(s *scenario) ([]byte, bool) { return s.uploaded(s.name) }
		return func(s *scenario, spec *request.Spec) { spec.Destination.Place = place.Of(address(s, spec)) }
	},
}

// startSFTP returns a function that sets the login of a transfer and returns its URL.
func startSFTP(w *world, cfg *actors.Config) func(*scenario, *request.Spec) string {
	key, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(noise[:ed25519.SeedSize]))
	if err != nil {
		w.Fatal(err)
	}
	config := &ssh.ServerConfig{PasswordCallback: func(ssh.ConnMetadata, []byte) (*ssh.Permissions, error) { return nil, nil }}
	config.AddHostKey(key)
	address := w.listen(func(c net.Conn) { serveSSH(w, c, config) })
	client := sftp.New(sftp.Config{Endpoint: w.network})
	w.Cleanup(client.Close)
	cfg.Backends.Register(client.Bind, "sftp")
	return func(s *scenario, spec *request.Spec) string {
		user := "plain"
		if spec.Direction == request.Upload && s.offersSync() {
			user = "fsync"
		}
		spec.Server().Headers = []place.Header{{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":sesame"))}}
		spec.Server().Network.HostKey = ssh.FingerprintSHA256(key.PublicKey())
		return "sftp://" + address + "/" + string(spec.Direction) + "/" + s.name + "/" + s.name
	}
}

func serveSSH(w *world, c net.Conn, config *ssh.ServerConfig) {
	conn, channels, requests, err := ssh.NewServerConn(c, config)
	if err != nil {
		return
	}
	var served sync.WaitGroup
	defer served.Wait()
	served.Go(func() { ssh.DiscardRequests(requests) })
	for offered := range channels {
		channel, requests, err := offered.Accept()
		if err != nil {
			return
		}
		served.Go(func() {
			for r := range requests {
				_ = r.Reply(true, nil)
			}
		})
		served.Go(func() {
			defer channel.Close()
			(&sftpSession{world: w, channel: channel, syncs: conn.User() == "fsync", handles: map[string]*sftpHandle{}}).serve()
		})
	}
}

// Packet types, status codes and flags of SFTP version 3.
const (
	fxpInit, fxpVersion, fxpExtended        = 1, 2, 200
	fxpStatus, fxpHandle, fxpData, fxpAttrs = 101, 102, 103, 105

	fxOK, fxEOF, fxNoSuchFile, fxDenied, fxFailure, fxUnsupported = 0, 1, 2, 3, 4, 8

	openWrite, openCreate, openTruncate, openExclusive = 0x2, 0x8, 0x10, 0x20
	attrSize, attrMode, attrTimes                      = 0x1, 0x4, 0x8
)

var sftpRequests = map[byte]string{
	3: "open", 4: "close", 5: "read", 6: "write", 7: "stat", 8: "fstat", 9: "setstat", 10: "setstat", 13: "remove", 17: "stat", 18: "rename",
}

// sftpSession is one channel. It handles requests in order.
type sftpSession struct {
	*world
	channel ssh.Channel
	syncs   bool
	handles map[string]*sftpHandle
	opened  int
}

// sftpHandle is an open file: a version of the source, or a stored file.
type sftpHandle struct {
	path    string
	version int
	file    *storedFile
}

// fields reads the fields of a packet.
type fields []byte

func (f *fields) take(n int) []byte {
	taken := (*f)[:n]
	*f = (*f)[n:]
	return taken
}
func (f *fields) uint32() uint32 { return binary.BigEndian.Uint32(f.take(4)) }
func (f *fields) int64() int64   { return int64(binary.BigEndian.Uint64(f.take(8))) }
func (f *fields) bytes() []byte  { return f.take(int(f.uint32())) }

func appendBytes(b, value []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(value))), value...)
}

// sftpReply is a response without its id. With cut, the channel ends after a part of it.
type sftpReply struct {
	kind byte
	body []byte
	cut  bool
}

func status(code uint32) sftpReply {
	return sftpReply{kind: fxpStatus, body: append(binary.BigEndian.AppendUint32(nil, code), make([]byte, 8)...)}
}

func (x *sftpSession) serve() {
	var in, out []byte
	for {
		var length uint32
		if binary.Read(x.channel, binary.BigEndian, &length) != nil {
			return
		}
		in = slices.Grow(in[:0], int(length))
		packet := fields(in[:length])
		if _, err := io.ReadFull(x.channel, packet); err != nil {
			return
		}
		// the version, in the first packet
		kind := packet.take(1)[0]
		id := packet.take(4)
		reply := sftpReply{kind: fxpVersion, body: ssh.Marshal(struct{ Name, Version string }{"posix-rename@openssh.com", "1"})}
		if kind != fxpInit {
			reply = x.handle(kind, packet)
		} else if x.syncs {
			reply.body = append(reply.body, ssh.Marshal(struct{ Name, Version string }{"fsync@openssh.com", "1"})...)
		}
		out = binary.BigEndian.AppendUint32(out[:0], uint32(1+len(id)+len(reply.body)))
		out = append(out, reply.kind)
		out = append(out, id...)
		out = append(out, reply.body...)
		if reply.cut {
			out = out[:len(out)-1]
		}
		if _, err := x.channel.Write(out); err != nil || reply.cut {
			return
		}
	}
}

func (x *sftpSession) handle(kind byte, packet fields) sftpReply {
	name := sftpRequests[kind]
	if kind == fxpExtended {
		name = strings.TrimSuffix(string(packet.bytes()), "@openssh.com")
	}
	first := string(packet.bytes())
	h := x.handles[first]
	if h == nil {
		h = &sftpHandle{path: first}
	}
	s := x.scenarioOf(h.path)
	if name == "close" {
		delete(x.handles, first)
	}
	switch {
	case s == nil:
		return status(fxNoSuchFile)
	case name == "":
		return status(fxUnsupported)
	case s.refuses(name):
		return status([]uint32{fxDenied, fxFailure, fxUnsupported}[s.Variant/20])
	case name == "close", name == "setstat":
		return status(fxOK)
	case strings.HasPrefix(h.path, "/"+string(request.Upload)):
		return x.store(s, name, h, packet)
	}
	return x.deliver(s, name, h, packet)
}

func (x *sftpSession) open(h *sftpHandle) sftpReply {
	x.opened++
	name := strconv.Itoa(x.opened)
	x.handles[name] = h
	return sftpReply{kind: fxpHandle, body: appendBytes(nil, []byte(name))}
}

// deliver handles the requests of a download.
func (x *sftpSession) deliver(s *scenario, name string, h *sftpHandle, packet fields) sftpReply {
	switch name {
	case "open":
		if s.handedOut.Swap(true) && s.Refuse == "reopen" {
			return status(fxNoSuchFile)
		}
		h.version = s.current()
		return x.open(h)
	case "stat":
		return attributes(s, len(s.versions[s.current()]), s.current())
	case "fstat":
		version := s.visible(h.version)
		return attributes(s, len(s.versions[version]), version)
	case "read":
		// A server may return fewer bytes than were requested.
		data, cut := s.read(h.version, packet.int64(), min(int64(packet.uint32()), []int64{1 << 20, 20_000}[s.Variant%2]))
		if len(data) == 0 && !cut {
			return status(fxEOF)
		}
		return sftpReply{kind: fxpData, body: appendBytes(nil, data), cut: cut}
	}
	return status(fxUnsupported)
}

func attributes(s *scenario, size, version int) sftpReply {
	flags := uint32(attrMode)
	body := []byte(nil)
	if reported := s.reportedSize(size); reported >= 0 {
		flags = flags | attrSize
		body = binary.BigEndian.AppendUint64(body, uint64(reported))
	}
	body = binary.BigEndian.AppendUint32(body, 0o100644)
	if modified := s.reportedTime(version); !modified.IsZero() {
		flags = flags | attrTimes
		body = binary.BigEndian.AppendUint64(body, uint64(modified.Unix())<<32|uint64(modified.Unix()))
	}
	return sftpReply{kind: fxpAttrs, body: append(binary.BigEndian.AppendUint32(nil, flags), body...)}
}

// store handles the requests of an upload.
func (x *sftpSession) store(s *scenario, name string, h *sftpHandle, packet fields) sftpReply {
	base := path.Base(h.path)
	s.mu.Lock()
	file := s.files[base]
	s.mu.Unlock()
	switch {
	case name == "open":
		return x.openStored(s, h, file, packet.uint32())
	case h.file != nil:
		file = h.file
	case file == nil:
		return status(fxNoSuchFile)
	}
	switch name {
	case "write":
		return write(s, file, packet.int64(), packet.bytes())
	case "stat", "fstat":
		s.mu.Lock()
		size := len(file.data)
		s.mu.Unlock()
		return attributes(s, size, 0)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch name {
	case "read":
		data := file.data[min(packet.int64(), int64(len(file.data))):]
		if len(data) == 0 {
			return status(fxEOF)
		}
		return sftpReply{kind: fxpData, body: appendBytes(nil, data[:min(len(data), int(packet.uint32()))])}
	case "fsync":
		file.synced = len(file.data)
	case "rename", "posix-rename":
		to := path.Base(string(packet.bytes()))
		if s.files[to] != nil && name == "rename" {
			return status(fxFailure)
		}
		s.files[to] = file
		fallthrough
	case "remove":
		delete(s.files, base)
	default:
		return status(fxUnsupported)
	}
	return status(fxOK)
}

func (x *sftpSession) openStored(s *scenario, h *sftpHandle, file *storedFile, flags uint32) sftpReply {
	switch {
	case file == nil && flags&openCreate == 0:
		return status(fxNoSuchFile)
	case file != nil && (flags&openExclusive != 0 || (flags&openWrite != 0 && s.refuses("reopen"))):
		return status(fxFailure)
	case file == nil || flags&openTruncate != 0:
		file = &storedFile{}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.files[path.Base(h.path)] = file
	}
	h.file = file
	return x.open(h)
}

// write stores a block. A cut may be a power failure, which leaves zeros where nothing was synced.
func write(s *scenario, file *storedFile, at int64, data []byte) sftpReply {
	n, cut := s.move(at, int64(len(data)))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.appends() {
		at = int64(len(file.data))
	}
	file.writeAt(data[:n], int(at))
	if cut && s.losesUnsynced() {
		clear(file.data[file.synced:])
	}
	reply := status(fxOK)
	reply.cut = cut
	return reply
}
