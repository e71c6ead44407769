package sftp

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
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
	const requests, patience = 10, time.Minute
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
				go func() { done <- s.await(s.t.Context(), calls[c.waiter], patience) }()
				for _, next := range calls[1:] {
					time.Sleep(patience * 2 / 3)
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

func TestHandleThatIsGivenTwice(t *testing.T) {
	withScript(t, 3, func(s *script) {
		var last *call
		for range 3 {
			last = s.start(s.t.Context())
		}
		first := s.take()
		second := s.take()
		s.take()
		s.respond(first, packetHandle, "0")
		s.respond(second, packetHandle, "0")
		if err := s.await(s.t.Context(), last, time.Minute); !errors.Is(err, errLost) {
			s.t.Errorf("the session goes on: %v", err)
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
		l := &link{writing: make(chan struct{}, 1)}
		wire := pieces{sent: make(chan string, 8)}
		for _, channel := range []string{"a", "b"} {
			responses, server := net.Pipe()
			t.Cleanup(func() { _ = server.Close() })
			m := newMux(l.writerFor(wire, false), responses, smallBlock, 2)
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
