package network

import (
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// setAckTimeout limits how long data is retransmitted. The option affects neither keepalive probes nor a server whose
// receive window is closed.
func setAckTimeout(fd int, timeout time.Duration, _ bool) {
	seconds := int(math.Ceil(timeout.Seconds()))
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_RXT_CONNDROPTIME, seconds) // best effort; other timeouts still apply
}
