//go:build integration || race

package systemtest

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
)

func TestLocalCopiesKeepHoles(t *testing.T) {
	for _, size := range []int64{200 << 10, 4<<20 + 1, 40 << 20} {
		for _, command := range []string{"cp a/x b/x", "cp a/x b/x --digest sha256", "sync a b"} {
			t.Run(fmt.Sprint(command, " ", size), func(t *testing.T) {
				w := newCopyWorld(t)
				t.Chdir(speedtest.MemoryDir(t))
				want := make([]byte, size)
				copy(want[size/2:], "data")
				w.addState(t, []string{"a/"})
				f, err := os.Create("a/x")
				if err != nil {
					t.Fatal(err)
				}
				defer f.Close()
				if _, err := f.WriteAt([]byte("data"), size/2); err != nil || f.Truncate(size) != nil {
					t.Fatal("cannot create the source:", err)
				}
				if allocated(t, "a/x") > size/4 {
					t.Skip("the file system has no holes")
				}
				w.godwit(t, 0, strings.Fields(command)...)
				if got, err := os.ReadFile("b/x"); !bytes.Equal(got, want) {
					t.Errorf("the copy differs: %d bytes, %v", len(got), err)
				}
				if got := allocated(t, "b/x"); got > size/4 {
					t.Errorf("the copy occupies %d bytes", got)
				}
			})
		}
	}
}

// A swap file, for example, must not get holes.
func TestLocalCopiesKeepAllocatedZeros(t *testing.T) {
	const size = 40 << 20
	w := newCopyWorld(t)
	t.Chdir(speedtest.MemoryDir(t))
	w.addState(t, []string{"a=" + string(make([]byte, size))})
	w.godwit(t, 0, "cp", "a", "b")
	from := allocated(t, "a")
	if to := allocated(t, "b"); to < min(from, size) {
		t.Errorf("the source occupies %d bytes, and its copy %d", from, to)
	}
}

func allocated(t *testing.T, path string) int64 {
	var stat syscall.Stat_t
	if err := syscall.Stat(path, &stat); err != nil {
		t.Fatal(err)
	}
	return stat.Blocks * 512
}
