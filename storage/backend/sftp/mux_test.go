package sftp

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// script is a mux whose server is the test.
type script struct {
	*mux
	t      *testing.T
	server net.Conn
}

func withScript(t *testing.T, maxSent int, test func(*script)) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		defer server.Close()
		test(&script{mux: newMux(bufio.NewWriter(client), client, smallBlock, maxSent), t: t, server: server})
	})
}

func (s *script) start(ctx context.Context) *call {
	c := &call{ctx: ctx, request: newPacket(packetStat, "f")}
	s.enqueue(c)
	return c
}

// take returns the id of the next request.
func (s *script) take() uint32 {
	_, id, size, err := readHeader(s.server)
	if err == nil {
		_, err = io.CopyN(io.Discard, s.server, int64(size))
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

func (s *script) respond(id uint32, kind byte, text string) {
	response := newPacket(kind, text)
	binary.BigEndian.PutUint32(response, uint32(len(response)-4))
	binary.BigEndian.PutUint32(response[5:], id)
	if _, err := s.server.Write(response); err != nil {
		s.t.Error(err)
	}
}

func TestOnlyEarlierResponsesAreProgress(t *testing.T) {
	const requests, timeout = 10, time.Minute
	for name, c := range map[string]struct {
		waiter int
		want   error
	}{
		"behind slow responses":        {waiter: requests - 1},
		"overtaken by later responses": {waiter: 0, want: errStalled},
	} {
		t.Run(name, func(t *testing.T) {
			withScript(t, requests, func(s *script) {
				var calls []*call
				for range requests {
					calls = append(calls, s.start(s.t.Context()))
					s.take()
				}
				done := make(chan error, 1)
				go func() { done <- s.await(s.t.Context(), calls[c.waiter], timeout) }()
				for _, next := range calls[1:] {
					time.Sleep(timeout * 2 / 3)
					s.respond(next.id, packetName, "")
				}
				s.respond(calls[0].id, packetName, "")
				if err := <-done; !errors.Is(err, c.want) {
					s.t.Errorf("got %v, want %v", err, c.want)
				}
			})
		})
	}
}

func TestCanceledRequestIsNotSent(t *testing.T) {
	withScript(t, 1, func(s *script) {
		ctx, cancel := context.WithCancel(s.t.Context())
		first := s.start(s.t.Context())
		s.start(ctx)
		third := s.start(s.t.Context())
		s.take()
		synctest.Wait()
		cancel()
		s.respond(first.id, packetName, "")
		if id := s.take(); id != third.id {
			s.t.Errorf("request %d was sent, want %d", id, third.id)
		}
	})
}

// pieces is a connection that sends each write in two messages, and pauses between them.
type pieces struct{ sent chan string }

func (p pieces) Write(request []byte) (int, error) {
	p.sent <- string(request[headerSize+4:])
	time.Sleep(time.Second)
	p.sent <- string(request[headerSize+4:])
	return len(request), nil
}

func TestRequestsOfChannelsDoNotInterleave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := &sharedConn{writing: make(chan struct{}, 1)}
		wire := pieces{sent: make(chan string, 8)}
		for _, channel := range []string{"a", "b"} {
			responses, server := net.Pipe()
			t.Cleanup(func() { _ = server.Close() })
			m := newMux(conn.writerFor(wire, false), responses, smallBlock, 2)
			m.enqueue(&call{ctx: t.Context(), request: newPacket(packetStat, channel+"1")})
			m.enqueue(&call{ctx: t.Context(), request: newPacket(packetStat, channel+"2")})
		}
		for range 4 {
			first := <-wire.sent
			if second := <-wire.sent; first != second || len(first) != 2 {
				t.Errorf("%q is followed by %q", first, second)
			}
		}
	})
}

// framed returns the packet with an id and a content.
func framed(kind byte, id uint32, content []byte) []byte {
	header := append(binary.BigEndian.AppendUint32(nil, uint32(5+len(content))), kind)
	return append(binary.BigEndian.AppendUint32(header, id), content...)
}

// FuzzResponses reads all that a server sends in a session, and parses each response in every way.
func FuzzResponses(f *testing.F) {
	version := framed(packetVersion, 3, appendString(appendString(nil, extensionSync), "1"))
	for _, kind := range []byte{packetStatus, packetHandle, packetData, packetAttrs, packetExtendedReply} {
		f.Add(slices.Concat(version, framed(kind, 2, appendString(nil, "text")), framed(packetName, 1, namePacket())))
	}
	f.Fuzz(func(t *testing.T, sent []byte) {
		responses := bufio.NewReader(bytes.NewReader(sent))
		if _, err := handshake(bufio.NewWriter(io.Discard), responses); err != nil {
			return
		}
		m := &mux{block: smallBlock, maxSent: 2}
		m.buffers.New = func() any { return new(make([]byte, smallBlock+headroom)) }
		s := &sessionLease{session: &session{mux: m, serverKind: serverKind{ordered: true, keepsFiles: true}}}
		s.users.Store(1)
		r := caller{sessionLease: s, ctx: t.Context()}
		var calls []*call
		for range m.maxSent {
			calls = append(calls, r.start(newPacket(packetRead, "handle")))
			m.next(false)
		}
		m.fail(m.receive(responses))
		for _, c := range calls {
			_, _ = r.handle(c)
			_, _ = r.attributes(c)
			if block := parseLimits(c.content); block < 1 || block > largeBlock {
				t.Errorf("the limits allow blocks of %d bytes", block)
			}
			const requested = 3
			data, err := newReader(r, "handle", 0, requested, false).data(&read{call: c, size: requested})
			if len(data) > requested || (err == nil) != (len(data) > 0) {
				t.Errorf("got %q, %v", data, err)
			}
		}
	})
}

// readerOf returns a reader for a range of a file whose server answers each READ after a second.
func (s *script) readerOf(size int64, answer func(requested uint32) []byte) *reader {
	go func() {
		for {
			_, id, length, err := readHeader(s.server)
			request := make([]byte, length)
			if _, cut := io.ReadFull(s.server, request); err != nil || cut != nil {
				return
			}
			response := framed(packetData, id, answer(binary.BigEndian.Uint32(request[length-4:])))
			time.AfterFunc(time.Second, func() { _, _ = s.server.Write(response) })
		}
	}()
	alone := &sessionLease{session: &session{mux: s.mux}, alone: true}
	alone.users.Store(1)
	return newReader(caller{sessionLease: alone, ctx: s.t.Context()}, "handle", 0, size, false)
}

func TestShortReadsAreCompletedTogether(t *testing.T) {
	const blocks = 32
	withScript(t, blocks, func(s *script) {
		r := s.readerOf(blocks*smallBlock, func(requested uint32) []byte {
			return appendString(nil, string(make([]byte, min(requested, smallBlock/2))))
		})
		began := time.Now()
		_, err := io.CopyN(io.Discard, r, blocks*smallBlock)
		if took := time.Since(began); err != nil || took > 4*time.Second {
			s.t.Errorf("%v after %v", err, took)
		}
	})
}

func TestTinyReadsNeedBoundedMemory(t *testing.T) {
	withScript(t, 1, func(s *script) {
		r := s.readerOf(4*maxPieces, func(uint32) []byte { return appendString(nil, "x") })
		if err := r.load(); err != nil || len(r.pending) > maxPieces {
			s.t.Errorf("%d responses are held: %v", len(r.pending), err)
		}
	})
	withScript(t, 1, func(s *script) {
		r := s.readerOf(1, func(uint32) []byte { return append(appendString(nil, "x"), make([]byte, 2*smallBlock)...) })
		if _, err := r.Read(make([]byte, 1)); !errors.Is(err, errMalformed) {
			s.t.Errorf("a padded response: %v", err)
		}
	})
}
