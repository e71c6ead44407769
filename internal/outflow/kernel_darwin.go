package outflow

import "golang.org/x/sys/unix"

// kernelCount returns how many bytes were transmitted at least once.
func kernelCount(fd int) (n int64, ok bool) {
	info, err := unix.GetsockoptTCPConnectionInfo(fd, unix.IPPROTO_TCP, unix.TCP_CONNECTION_INFO)
	if err != nil {
		return 0, false
	}
	return int64(info.Txbytes - info.Txretransmitbytes), true
}
