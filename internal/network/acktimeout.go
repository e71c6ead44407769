package network

import (
	"context"
	"syscall"
	"time"

	"godwit/internal/panics"
)

// ackChecks is the number of times that a socket's ACK timeout is updated during each stall timeout period.
const ackChecks = 4

// watchAcks makes the kernel close the connection if the server does not acknowledge a request or its content within
// the stall timeout. Otherwise TCP retransmits for about 15 minutes, and sends no keepalive probes meanwhile.
func (c *endConn) watchAcks() {
	socket, ok := c.Conn.(syscall.Conn)
	if !ok {
		return
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return
	}
	interval := c.stallAfter / ackChecks
	c.ackTimer = time.AfterFunc(time.Hour, panics.Guard(context.Background(), func() {
		if raw.Control(func(fd uintptr) { setAckTimeout(int(fd), c.stallAfter, c.awaitsResponse.Load()) }) == nil {
			c.ackTimer.Reset(interval)
		}
	}))
	c.ackTimer.Reset(interval) // started after the assignment, because the callback reads c.ackTimer
}
