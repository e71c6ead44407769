package congestion

import (
	"net"
	"syscall"
	"time"
)

// Stats are the kernel's statistics for one TCP connection.
type Stats struct {
	// Bytes counts the data delivered in both directions.
	Bytes uint64
	// Sent is the number of bytes delivered to the peer. The count includes the SYN, so 0 means that the kernel does
	// not track it, as in some sandboxes.
	Sent uint64
	// Losses grows when a packet is retransmitted or arrives out of order. Its unit depends on the system.
	Losses uint64
	// RTT is the smoothed round-trip time. MinRTT is the best available estimate of that time without queuing.
	RTT, MinRTT time.Duration
}

// Socket is a connection with statistics.
type Socket interface {
	LocalAddr() net.Addr
	// Stats returns an error if the connection is closed. It must not block.
	Stats() (Stats, error)
}

// SocketOf returns conn as a Socket, or nil if conn is nil or provides no statistics. A wrapped connection must have a
// NetConn method, as tls.Conn does.
func SocketOf(conn net.Conn) Socket {
	switch conn := conn.(type) {
	case Socket:
		return conn
	case interface{ NetConn() net.Conn }:
		return SocketOf(conn.NetConn())
	case *net.TCPConn:
		if raw, err := conn.SyscallConn(); err == nil {
			return tcpSocket{conn, raw}
		}
	}
	return nil
}

type tcpSocket struct {
	net.Conn
	raw syscall.RawConn
}

func (s tcpSocket) Stats() (stats Stats, err error) {
	if err := s.raw.Control(func(fd uintptr) { stats, err = readStats(int(fd)) }); err != nil {
		return Stats{}, err
	}
	return stats, err
}
