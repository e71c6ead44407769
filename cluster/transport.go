package cluster

import (
	"bytes"
	"context"
	"errors"
	"log"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"godwit/internal/retry"
)

// netTransport carries gossip over UDP and TCP on one port. Memberlist's own transport allocates 64
// KiB for each packet, which takes half the CPU time of an idle node, and leaves dialed connections
// open for seconds after shutdown.
type netTransport struct {
	tcp     *net.TCPListener
	udp     *net.UDPConn
	log     *log.Logger
	packets chan *memberlist.Packet
	streams chan net.Conn
	// ctx is canceled by Shutdown.
	ctx       context.Context
	stop      context.CancelFunc
	listening sync.WaitGroup
}

const (
	// bindAttempts is the number of attempts to find a port that is free for both UDP and TCP.
	bindAttempts = 10
	// maxPacket is the maximum size of a UDP packet.
	maxPacket = 1 << 16
	// packetBuffer is the size in bytes of the UDP receive buffer. It is larger than the usual kernel default.
	packetBuffer = 2 << 20
	// listenPause is the delay after an accept or read error, such as too many open files.
	listenPause = 100 * time.Millisecond
)

// newNetTransport listens on ip:port. Port 0 selects a free port.
func newNetTransport(ip string, port int, logger *log.Logger) (*netTransport, error) {
	attempts := 1
	if port == 0 {
		attempts = bindAttempts
	}
	var err error
	for range attempts {
		t := &netTransport{log: logger, packets: make(chan *memberlist.Packet), streams: make(chan net.Conn)}
		if err = t.bind(net.ParseIP(ip), port); err == nil {
			t.ctx, t.stop = context.WithCancel(context.Background())
			t.listening.Go(t.accept)
			t.listening.Go(t.receive)
			return t, nil
		}
	}
	return nil, &ListenError{Err: err}
}

func (t *netTransport) bind(ip net.IP, port int) (err error) {
	if t.tcp, err = net.ListenTCP("tcp", &net.TCPAddr{IP: ip, Port: port}); err != nil {
		return err
	}
	if t.udp, err = net.ListenUDP("udp", &net.UDPAddr{IP: ip, Port: t.port()}); err != nil {
		return errors.Join(err, t.tcp.Close())
	}
	_ = t.udp.SetReadBuffer(packetBuffer) // best effort: a smaller buffer also works
	return nil
}

func (t *netTransport) port() int { return t.tcp.Addr().(*net.TCPAddr).Port }

// accept passes incoming connections to memberlist until the transport shuts down.
func (t *netTransport) accept() {
	for t.ctx.Err() == nil {
		conn, err := t.tcp.Accept()
		if err != nil {
			t.failed(err)
			continue
		}
		select {
		case t.streams <- conn:
		case <-t.ctx.Done():
			conn.Close()
		}
	}
}

// receive passes incoming packets to memberlist until the transport shuts down.
func (t *netTransport) receive() {
	buffer := make([]byte, maxPacket)
	for t.ctx.Err() == nil {
		n, from, err := t.udp.ReadFromUDPAddrPort(buffer)
		if err != nil {
			t.failed(err)
			continue
		}
		packet := &memberlist.Packet{
			Buf:       bytes.Clone(buffer[:n]),
			From:      net.UDPAddrFromAddrPort(from),
			Timestamp: time.Now(),
		}
		select {
		case t.packets <- packet:
		case <-t.ctx.Done():
		}
	}
}

func (t *netTransport) failed(err error) {
	if t.ctx.Err() == nil {
		t.log.Printf("[ERR] memberlist: cannot receive: %v", err)
		_ = retry.Sleep(t.ctx, listenPause)
	}
}

// PacketCh implements memberlist.Transport.
func (t *netTransport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh implements memberlist.Transport.
func (t *netTransport) StreamCh() <-chan net.Conn { return t.streams }

// FinalAdvertiseAddr implements memberlist.Transport.
func (t *netTransport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	if ip == "" {
		ip = t.tcp.Addr().(*net.TCPAddr).IP.String()
		port = t.port()
	}
	addr, err := netip.ParseAddr(ip)
	return addr.Unmap().AsSlice(), port, err
}

// WriteTo implements memberlist.Transport.
func (t *netTransport) WriteTo(b []byte, addr string) (time.Time, error) {
	to, err := netip.ParseAddrPort(addr)
	if err == nil {
		_, err = t.udp.WriteToUDPAddrPort(b, to)
	}
	return time.Now(), err
}

// DialTimeout implements memberlist.Transport.
func (t *netTransport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	dialer := net.Dialer{Timeout: timeout}
	conn, err := dialer.DialContext(t.ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return &endingConn{Conn: conn, forget: context.AfterFunc(t.ctx, func() { conn.Close() })}, nil
}

// Shutdown implements memberlist.Transport.
func (t *netTransport) Shutdown() error {
	t.stop()
	err := errors.Join(t.tcp.Close(), t.udp.Close())
	t.listening.Wait()
	return err
}

// endingConn is a connection that is closed when the transport that dialed it shuts down.
type endingConn struct {
	net.Conn
	forget func() bool
}

// Close closes the connection.
func (c *endingConn) Close() error {
	c.forget()
	return c.Conn.Close()
}
