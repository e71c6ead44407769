package storagetest

import (
	"syscall"
	"testing"
)

// SmallDisk returns a folder with a capacity of 8 MiB. It skips the test if the process lacks the
// required privilege.
func SmallDisk(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	if err := syscall.Mount("tmpfs", folder, "tmpfs", 0, "size=8m"); err != nil {
		t.Skipf("a small disk to fill needs the right to mount: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(folder, 0); err != nil {
			t.Errorf("something still uses the disk: %v", err)
		}
	})
	return folder
}
