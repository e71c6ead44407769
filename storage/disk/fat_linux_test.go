package disk

import (
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestOnlyFATThatTheKernelMadeReadOnlyIsDamaged(t *testing.T) {
	for _, tc := range []struct {
		system, mount, superblock string
		want                      bool
	}{
		{"vfat", "rw,relatime", "ro,errors=remount-ro", true},
		{"exfat", "rw", "ro", true},
		{"vfat", "rw,relatime", "rw,errors=remount-ro", false},
		{"vfat", "ro,relatime", "ro,errors=remount-ro", false}, // mounted read-only
		{"vfat", "ro,relatime", "rw,errors=remount-ro", false}, // a read-only bind mount
		{"nfs", "rw", "ro", false},
	} {
		m := &mountinfo.Info{FSType: tc.system, Options: tc.mount, VFSOptions: tc.superblock}
		if got := isDamagedFAT(m); got != tc.want {
			t.Errorf("%+v: got %t", tc, got)
		}
	}
}
