package congestion

import (
	"time"

	"golang.org/x/sys/unix"
)

func readStats(fd int) (Stats, error) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return Stats{}, err
	}
	return Stats{
		Bytes:  info.Bytes_acked + info.Bytes_received,
		Sent:   info.Bytes_acked,
		Losses: uint64(info.Total_retrans) + uint64(info.Rcv_ooopack),
		RTT:    time.Duration(info.Rtt) * time.Microsecond,
		MinRTT: time.Duration(info.Min_rtt) * time.Microsecond,
	}, nil
}
