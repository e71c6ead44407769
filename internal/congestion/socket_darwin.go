package congestion

import (
	"time"

	"golang.org/x/sys/unix"
)

func readStats(fd int) (Stats, error) {
	info, err := unix.GetsockoptTCPConnectionInfo(fd, unix.IPPROTO_TCP, unix.TCP_CONNECTION_INFO)
	if err != nil {
		return Stats{}, err
	}
	// macOS reports neither acknowledged bytes nor a minimum round-trip time, so use the closest equivalents.
	sent := info.Txbytes - min(info.Txretransmitbytes, info.Txbytes)
	return Stats{
		Bytes:  info.Rxbytes + sent,
		Sent:   sent + 1, // the SYN
		Losses: info.Txretransmitbytes + info.Rxoutoforderbytes,
		RTT:    time.Duration(info.Srtt) * time.Millisecond,
		MinRTT: time.Duration(min(info.Rttcur, info.Srtt)) * time.Millisecond,
	}, nil
}
