package network

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"godwit/internal/speedtest"
)

// These tests depend on the timers of the kernel, so they cannot run in virtual time.
const (
	testStall = 2 * time.Second
	// longPause includes several probes, which the tests send once a second.
	longPause = 3 * testStall
)

// socketPair returns a connection of the dialer and the server's end, which has a small receive buffer.
func socketPair(t *testing.T, stall time.Duration) (*endConn, *net.TCPConn) {
	t.Helper()
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 4<<10) })
	}}
	listener, err := config.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	d := &dialer{config: Config{Policy: ForegroundPolicy(), StallTimeout: stall}.withDefaults()}
	conn, err := d.dial(context.WithoutCancel(t.Context()), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	client := innermost(conn)
	socket := client.Conn.(*net.TCPConn)
	_ = socket.SetWriteBuffer(1 << 20)
	_ = socket.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 100})
	_ = socket.SetReadDeadline(time.Now().Add(time.Minute))
	return client, server.(*net.TCPConn)
}

// dropPackets makes a socket ignore all packets, until the returned function is called.
func dropPackets(t *testing.T, conn *net.TCPConn) (restore func()) {
	t.Helper()
	raw, err := conn.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	filter := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	_ = raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &filter)
	})
	if err != nil {
		t.Skip("cannot filter packets:", err)
	}
	return func() {
		_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0) })
	}
}

func TestDeadConnectionTimesOut(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		before, after  int // bytes that are written before and after the server dies
		awaitsResponse bool
	}{
		"request is not acknowledged":     {after: 100},
		"response is awaited":             {before: 100, awaitsResponse: true},
		"upload waits at a closed window": {before: 64 << 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			client, server := socketPair(t, testStall)
			client.awaitsResponse.Store(tc.awaitsResponse)
			_, _ = client.Write(make([]byte, tc.before))
			dropPackets(t, server)
			_, _ = client.Write(make([]byte, tc.after))
			if _, err := client.Read(make([]byte, 1)); !errors.Is(err, syscall.ETIMEDOUT) {
				t.Fatalf("got %v, want ETIMEDOUT", err)
			}
			if client.failed.lastFailure(client.address).IsZero() {
				t.Error("the address does not count as failed")
			}
		})
	}
}

func TestLiveConnectionSurvives(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		stall          time.Duration
		request        int64
		awaitsResponse bool
		// The server pauses before it reads. During an outage, it also drops all packets.
		outage, pause time.Duration
		// readInterval is the time between two reads of 1 KiB.
		readInterval time.Duration
	}{
		"server responds late":          {stall: testStall, request: 100, awaitsResponse: true, pause: longPause},
		"server stops reading":          {stall: testStall, request: 64 << 10, awaitsResponse: true, pause: longPause},
		"server reads slowly":           {stall: testStall, request: 24 << 10, awaitsResponse: true, readInterval: longPause / 24},
		"outage while a reader pauses":  {stall: testStall, outage: longPause},
		"outage within a long timeout":  {stall: time.Minute, request: 100, awaitsResponse: true, outage: longPause},
		"outage within default timeout": {stall: -1, request: 100, awaitsResponse: true, outage: longPause},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			client, server := socketPair(t, tc.stall)
			client.awaitsResponse.Store(tc.awaitsResponse)
			restore := func() {}
			if tc.outage > 0 {
				restore = dropPackets(t, server)
			}
			if _, err := client.Write(make([]byte, tc.request)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(tc.outage + tc.pause)
			restore()
			_ = server.SetDeadline(time.Now().Add(30 * time.Second))
			for left := tc.request; left > 0; left -= 1 << 10 {
				time.Sleep(tc.readInterval)
				if _, err := io.CopyN(io.Discard, server, min(left, 1<<10)); errors.Is(err, os.ErrDeadlineExceeded) {
					break
				}
			}
			_, _ = server.Write([]byte{1})
			if _, err := client.Read(make([]byte, 1)); err != nil {
				t.Errorf("the connection failed: %v", err)
			}
		})
	}
}
