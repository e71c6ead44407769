package network

import (
	"time"

	"golang.org/x/sys/unix"
)

// setAckTimeout sets TCP_USER_TIMEOUT while the server is not acknowledging data, and clears it otherwise. The kernel
// measures the timeout from when acknowledgments stopped.
//
// The option cannot stay set, because Linux also applies it to a live server whose receive window is closed, and to the
// keepalive probes of a download that is paused or cannot be resumed.
func setAckTimeout(fd int, timeout time.Duration, awaitsResponse bool) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return
	}
	// Set the timeout only while the server is failing to acknowledge data. That normally shows as retransmissions, but
	// a socket that has lost its local address sends probes instead. Require more than one unacknowledged probe,
	// because a single one may simply be in flight.
	probesLost := info.Probes > 1 && (info.Notsent_bytes > 0 || awaitsResponse)
	if info.Retransmits == 0 && !probesLost {
		timeout = 0
	}
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds())) // best effort; other timeouts still apply
}
