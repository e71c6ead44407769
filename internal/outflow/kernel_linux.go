package outflow

import "golang.org/x/sys/unix"

// kernelCount returns how many bytes the peer has acknowledged. That includes the SYN, so 0 means that the kernel
// keeps no count, as in some sandboxes.
func kernelCount(fd int) (n int64, ok bool) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0, false
	}
	return int64(info.Bytes_acked), info.Bytes_acked > 0
}
