//go:build integration

package chaos

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// TestDiskFull downloads to a disk that is too small. No truncated file is published, the reason is
// shown, and the download resumes when space is free.
func TestDiskFull(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can make a small disk")
	}
	t.Parallel()
	s := serve(t, nil)
	small := s.file("small")
	if err := os.Mkdir(small, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", small, "tmpfs", 0, "size=16m"); err != nil {
		t.Skipf("no small disk can be made here: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(small, syscall.MNT_DETACH) }) // gone with the test's folder at the latest
	o := webtest.New(t, webtest.Options{Size: contentSize, Seed: 10})
	path := filepath.Join(small, "f")
	s.create(download("full", o.URL("/f"), path))
	stuck := s.until("full", func(t *pb.Transfer) bool { return t.GetError().GetCode() == "store.full" })
	if stuck.GetError().GetCode() != "store.full" {
		t.Fatalf("on a full disk the transfer is %v, want the error store.full", stuck)
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("a short file was published")
	}
	if err := syscall.Mount("tmpfs", small, "tmpfs", syscall.MS_REMOUNT, "size=128m"); err != nil {
		t.Fatal(err)
	}
	if last := s.ended("full"); last.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("after the disk has grown the transfer ended as %v, want COMPLETED", last)
	}
	matches(t, path, o.Content())
	s.healthy()
}
