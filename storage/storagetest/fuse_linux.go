package storagetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/disk"
)

// ExFAT returns an empty folder on exFAT, which has no links, modes or extended attributes. See [MountFUSE].
func ExFAT(t *testing.T) string {
	t.Helper()
	speedtest.Program(t, "mount.exfat-fuse")
	return MountFUSE(t, "mount", "-t", "exfat-fuse", "-o", "loop", formatted(t, "mkfs.exfat"))
}

// NTFS returns an empty folder on NTFS that enforces the Windows file name rules. See [MountFUSE].
func NTFS(t *testing.T) string {
	t.Helper()
	return MountFUSE(t, "ntfs-3g", "-o", "windows_names", formatted(t, "mkntfs", "--fast", "--force"))
}

// formatted creates a disk image, formats it with the given program, and returns its path.
func formatted(t *testing.T, program string, args ...string) string {
	t.Helper()
	image := filepath.Join(speedtest.MemoryDir(t), "image")
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(image, 128<<20); err != nil {
		t.Fatal(err)
	}
	if output, err := exec.CommandContext(t.Context(), speedtest.Program(t, program), append(args, image)...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, output)
	}
	return image
}

// MountFUSE runs a program with a new folder as its last argument, and returns that folder once the program has mounted
// a file system on it. It skips the test if FUSE is unavailable. The folder is unmounted when the test ends.
func MountFUSE(t *testing.T, program string, args ...string) string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can mount the FUSE file systems of this test")
	}
	folder := t.TempDir()
	log, err := os.Create(filepath.Join(t.TempDir(), "log")) // the server would keep a pipe open
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.CommandContext(t.Context(), speedtest.Program(t, program), append(args, folder)...)
	cmd.Stderr = log
	err = cmd.Run()
	if _, mounted, _ := disk.MountAt(folder); !mounted {
		output, _ := os.ReadFile(log.Name())
		t.Skipf("%s cannot mount with FUSE here: %v\n%s", program, err, output)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(folder, syscall.MNT_DETACH); err != nil { // a backend keeps idle folders open for a moment
			t.Error(err)
		}
	})
	return folder
}
