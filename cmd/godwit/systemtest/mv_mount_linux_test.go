//go:build integration || race

package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// mountWithCache presents a folder under another name until the test ends, and returns that name.
func mountWithCache(t *testing.T, folder string) string {
	t.Helper()
	own := t.TempDir()
	mount := t.TempDir()
	cmd := exec.Command(speedtest.Program(t, "rclone"), "mount", folder, mount, "--vfs-cache-mode=writes", "--vfs-write-back=0",
		"--config", filepath.Join(own, "rclone.conf"), "--cache-dir", own)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // the signal may be its exit status
		close(ended)
	}()
	t.Cleanup(func() {
		for _, program := range []string{"fusermount3", "fusermount"} { // rclone itself leaves a mount that is in use
			_ = exec.Command(program, "-uz", mount).Run()
		}
		_ = cmd.Process.Kill()
		<-ended
	})
	for again := time.Tick(10 * time.Millisecond); deviceOfFolder(mount) == deviceOfFolder(own); {
		select {
		case <-ended:
			t.Skip("this user cannot mount a folder with FUSE")
		case <-again:
		}
	}
	return mount
}

func deviceOfFolder(folder string) any {
	var info syscall.Stat_t
	_ = syscall.Stat(folder, &info) // a folder that is broken shows in the test
	return info.Dev
}

func TestFileOnAMountIsNoCopy(t *testing.T) {
	source := t.TempDir()
	other := t.TempDir()
	file := filepath.Join(source, "in", "file")
	if err := os.Mkdir(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	writeDated(t, file, "text", time.Unix(1e9, 0))
	mount := mountWithCache(t, source)
	w := newCopyWorld(t)

	wantInOutput(t, w.exits(t, 5, "mv", file, mount+"/in/"), "FUSE mount")
	wantInOutput(t, w.exits(t, 7, "mv", "-r", source+"/in/.", mount+"/in/"), "FUSE mount")
	wantInOutput(t, w.exits(t, 7, "sync", "--remove-source", source+"/in/", mount+"/in/"), "FUSE mount")
	wantFileText(t, file, "text")

	// Files that are new, or that the user lets the move replace, are moved as anywhere else.
	for _, args := range [][]string{{"mv", "-r"}, {"mv", "-r", "--if-exists=overwrite"}} {
		moved := filepath.Join(other, "file")
		writeDated(t, moved, "text", time.Unix(1e9, 0))
		w.exits(t, 0, append(args, other+"/.", mount+"/new/")...)
		wantFileText(t, mount+"/new/file", "text")
		if _, err := os.Stat(moved); err == nil {
			t.Errorf("%q has left its source, want it removed", args)
		}
		if err := os.MkdirAll(other, 0o700); err != nil {
			t.Fatal(err)
		}
	}
}
