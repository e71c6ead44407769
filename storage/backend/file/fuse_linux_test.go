//go:build integration

package file_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"godwit/storage/backend/backendtest"
	"godwit/storage/storagetest"
)

// strictShare returns a folder in which everybody may write, but only root may set times, and nobody modes or attributes.
func strictShare(t *testing.T) string {
	return storagetest.MountFUSE(t, "bindfs", "--force-user=0", "--perms=a+rwX", "--chmod-deny", "--chown-deny", "--chgrp-deny", "--xattr-ro", t.TempDir())
}

func TestSuiteOnOtherFileSystems(t *testing.T) {
	for name, mount := range map[string]func(*testing.T) string{"exFAT": storagetest.ExFAT, "NTFS": storagetest.NTFS, "share": strictShare} {
		t.Run(name, func(t *testing.T) {
			p := placeIn(t, mount(t))
			p.WindowsNames = name != "share"
			p.FAT = name == "exFAT"
			backendtest.Run(t, p)
		})
	}
}

func TestRefusedMetadataFailsOnlyIfAskedFor(t *testing.T) {
	share := strictShare(t)
	if err := os.Chmod(filepath.Dir(share), 0o755); err != nil {
		t.Fatal(err)
	}
	for way, write := range writers {
		t.Run(way, func(t *testing.T) {
			runtime.LockOSThread() // the thread ends with the test, and no other goroutine gets its user
			const nobody = 65534
			if err := unix.Setfsuid(nobody); err != nil {
				t.Fatal(err)
			}
			objects := openObjects(t).WithGroup(nobody)
			name := filepath.Join(share, way, "file")
			opts := withMode(0o444)
			if err := write(t, objects, name, "text", opts); err != nil {
				t.Fatal(err)
			}
			if got := readFile(t, name); got != "text" || statOf(t, name).Mtim.Sec == longAgo.Unix() {
				t.Errorf("the file has %q, or the share has accepted its time", got)
			}
			opts.ExactMode = true
			if err := write(t, objects, name+"2", "text", opts); !errors.Is(err, os.ErrPermission) {
				t.Errorf("with ExactMode the error is %v, want a refusal", err)
			}
		})
	}
}

// An rclone mount reports only at close that its storage is full.
func TestFailedCloseFailsTheFile(t *testing.T) {
	storage := t.TempDir()
	if err := unix.Mount("tmpfs", storage, "tmpfs", 0, "size=4k"); err != nil {
		t.Skipf("a small disk to fill needs the right to mount: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(storage, unix.MNT_DETACH) })
	mount := storagetest.MountFUSE(t, "rclone", "--config", os.DevNull, "--cache-dir", t.TempDir(), "mount", "--daemon", storage)
	write := writers["whole"]
	name := filepath.Join(mount, "file")
	err := write(t, openObjects(t), name, strings.Repeat("x", 50_000), withMode(0o644))
	if cause, ok := errors.AsType[*os.PathError](err); !ok || cause.Op != "close" {
		t.Errorf("the error is %v, want that of close", err)
	}
	if _, err := os.Stat(name); err == nil {
		t.Error("the file has got its name")
	}
	if err := write(t, openObjects(t), name, "it fits", withMode(0o644)); err != nil {
		t.Errorf("a file that fits: %v", err)
	}
}
