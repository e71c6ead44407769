package disk

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestLinkedUUID(t *testing.T) {
	var null unix.Stat_t
	if err := unix.Stat(os.DevNull, &null); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		links map[string]string
		want  string
	}{
		"a card":                    {map[string]string{"3A2F-01BC": os.DevNull, "other": "/dev/zero"}, "3a2f01bc"},
		"beside a link that is old": {map[string]string{"3A2F-01BC": os.DevNull, "gone": "missing"}, "3a2f01bc"},
		"two links to the device":   {map[string]string{"3A2F-01BC": os.DevNull, "0000-0001": os.DevNull}, ""},
		"no link to the device":     {map[string]string{"other": "/dev/zero"}, ""},
	} {
		folder := t.TempDir()
		for link, target := range c.links {
			if err := os.Symlink(target, filepath.Join(folder, link)); err != nil {
				t.Fatal(err)
			}
		}
		if got := linkedUUID(folder, uint64(null.Rdev)); got != c.want { //nolint:unconvert // the type depends on the architecture
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// The kernel gives a tmpfs a random UUID, for which work would wait in vain after a reboot.
func TestFileSystemInMemoryHasNoUUID(t *testing.T) {
	const point = "/dev/shm"
	mount, mounted, _ := MountAt(point)
	if !mounted {
		t.Skip(point + " is no mount point")
	}
	if uuid := mount.UUID(point); uuid != "" {
		t.Errorf("%s has the UUID %q", point, uuid)
	}
}
