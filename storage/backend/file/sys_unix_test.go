//go:build unix

package file

import (
	"io/fs"
	"syscall"
	"testing"
)

// Linux itself needs the probe only without /proc.
func TestProbeFindsTheUmaskAndKeepsIt(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	for _, mask := range []int{0, 0o027, 0o077} {
		syscall.Umask(mask)
		if got := probeUmask(); got != fs.FileMode(mask) {
			t.Errorf("the probe has found %03o, want %03o", got, mask)
		}
		if left := syscall.Umask(mask); left != mask {
			t.Errorf("the probe has left the mask %03o, want %03o", left, mask)
		}
	}
}
