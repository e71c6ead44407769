//go:build integration

package chaos

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"godwit/storage/backend/webtest"
	"godwit/storage/disk"
	"godwit/storage/storagetest"
)

// smallHome is a home folder on a disk of 8 MiB. Destinations and temporary files are on another disk.
type smallHome struct {
	*testing.T
	home, data, temp, out string
	origin                *webtest.Origin
	posts                 atomic.Int32
}

func newSmallHome(t *testing.T) *smallHome {
	h := &smallHome{T: t, home: storagetest.SmallDisk(t), temp: t.TempDir(), out: t.TempDir()}
	h.data = filepath.Join(h.home, ".local", "share", "godwit")
	h.origin = webtest.New(t, webtest.Options{Seed: 1, Size: 1000})
	h.origin.Handle("/orders", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			h.posts.Add(1)
		}
	}))
	h.check(os.WriteFile(h.file("order"), []byte("order"), 0o600))
	return h
}

func (h *smallHome) check(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *smallHome) file(name string) string { return filepath.Join(h.out, name) }

func (h *smallHome) env() []string { return []string{"HOME=" + h.home, "TMPDIR=" + h.temp} }

func (h *smallHome) exits(code int, args ...string) result {
	h.Helper()
	got := godwit(h, h.env(), args...)
	if got.code != code {
		h.Fatalf("%q exited with %d, want %d: %s", args, got.code, code, got.stderr)
	}
	return got
}

func (h *smallHome) get(name string, more ...string) result {
	h.Helper()
	got := h.exits(0, append([]string{"get", h.origin.URL("/" + name), h.file(name)}, more...)...)
	matches(h, h.file(name), h.origin.Content())
	return got
}

func (h *smallHome) post() result {
	return godwit(h, h.env(), "put", h.file("order"), h.origin.URL("/orders"), "--method", "POST", "--id", "order")
}

// fill uses up the free space, as another program would.
func (h *smallHome) fill() {
	f, err := os.OpenFile(filepath.Join(h.home, "filler"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	h.check(err)
	defer f.Close()
	if _, err := f.Write(make([]byte, 9*mib)); !errors.Is(err, syscall.ENOSPC) {
		h.Fatalf("got %v, want a full disk", err)
	}
}

func (h *smallHome) makeReadOnly() {
	h.check(syscall.Mount("", h.home, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
}

func (h *smallHome) repair() {
	h.check(syscall.Mount("", h.home, "", syscall.MS_REMOUNT, ""))
	h.check(os.RemoveAll(filepath.Join(h.home, "filler")))
}

const spareWarning = "using temporary data folder"

func TestSpareDataFolder(t *testing.T) {
	t.Parallel()
	for name, block := range map[string]func(*smallHome){"full": (*smallHome).fill, "read-only": (*smallHome).makeReadOnly} {
		t.Run(name+" with records", func(t *testing.T) {
			h := newSmallHome(t)
			h.get("before")
			h.post()
			h.exits(0, "remote", "create", "box", strings.Replace(h.origin.URL("/"), "http", "webdav", 1))
			block(h)
			for _, got := range []result{h.get("new"), h.get("before"), h.get("explicit", "--data-dir", h.data), h.exits(0, "ls", h.out)} {
				if !strings.Contains(got.stderr, spareWarning) {
					t.Errorf("got %q, want a warning", got.stderr)
				}
			}
			for _, got := range []result{h.post(), godwit(t, h.env(), "get", "box:file", h.file("file"))} {
				if strings.Contains(got.stderr, spareWarning) {
					t.Errorf("a command that needs the records ran without them: %s", got.stderr)
				}
			}
			h.repair()
			if got := h.get("new"); strings.Contains(got.stderr, spareWarning) {
				t.Errorf("the spare folder stays in use: %s", got.stderr)
			}
			if n := h.posts.Load(); n != 1 {
				t.Errorf("got %d POSTs, want 1", n)
			}
		})
		t.Run(name+" without records", func(t *testing.T) {
			h := newSmallHome(t)
			block(h)
			h.exits(0, "status")
			if got := godwit(t, h.env(), "get", h.origin.URL("/a"), h.file("a"), "--detach"); got.code == 0 {
				t.Error("a background job was accepted in a temporary folder")
			}
			first := h.post()
			h.repair()
			h.get("between")
			if second := h.post(); first.code != 0 || second.code != 0 || h.posts.Load() != 1 {
				t.Errorf("got %d POSTs, want 1: %s%s", h.posts.Load(), first.stderr, second.stderr)
			}
		})
	}
	t.Run("wrong path", func(t *testing.T) {
		h := newSmallHome(t)
		h.exits(2, "get", h.origin.URL("/a"), h.file("a"), "--data-dir", h.file("order/data"))
	})
}

func TestCancelFreesAFullDisk(t *testing.T) {
	t.Parallel()
	h := newSmallHome(t)
	endless := webtest.New(t, webtest.Options{Seed: 1, Size: 16 * mib, Behavior: webtest.Behavior{Ranges: webtest.RangesOff, Length: webtest.LengthNone}})
	got := h.exits(1, "get", "-q", endless.URL("/export"), filepath.Join(h.home, "export"), "--id", "export", "--retries", "0")
	if !strings.Contains(got.stderr, "store.full") {
		t.Errorf("got %q, want store.full", got.stderr)
	}
	for _, args := range [][]string{{"status"}, {"transfer", "ls"}} {
		h.fill()
		if got := h.exits(0, args...); !strings.Contains(got.stdout, "export") {
			t.Errorf("%q printed %q, want the transfer", args, got.stdout)
		}
	}
	// Other commands must not use up the reserve.
	for i := 0; godwit(t, h.env(), "cp", h.file("order"), h.file("copy"), "--if-exists", "overwrite").code == 0; i++ {
		h.fill()
		if i > 32 {
			t.Fatal("no command was refused")
		}
	}
	h.exits(0, "transfer", "cancel", "export")
	if free, _, err := disk.Space(h.home); err != nil || free < 4*mib {
		t.Errorf("got %v free bytes and %v after the cancellation", free, err)
	}
	h.exits(0, "status")
	if info, err := os.Stat(filepath.Join(h.data, "reserve")); err != nil || info.Size() != mib {
		t.Errorf("the reserve was not restored: %v, %v", info, err)
	}
}

func TestFullDiskWithoutAReserveIsAnError(t *testing.T) {
	t.Parallel()
	h := newSmallHome(t)
	h.get("before")
	h.check(os.Remove(filepath.Join(h.data, "reserve")))
	h.fill()
	if got := h.exits(1, "status"); !strings.Contains(got.stderr, "store.full") {
		t.Errorf("got %q, want store.full", got.stderr)
	}
}

func TestCommandReportsALockedDataFolder(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	env := environment(t, "GODWIT_DATA_DIR="+data)
	godwit(t, env, "status")
	lock, err := os.Open(filepath.Join(data, "state", "lock"))
	if err == nil {
		err = disk.Lock(lock)
	}
	if err != nil {
		t.Fatal(err)
	}
	p := start(t, env, "status")
	if err := errors.Join(p.AwaitStderr(afterBuild(t, waitTimeout), "waiting for another godwit process"), lock.Close()); err != nil {
		t.Fatal(err)
	}
	if got := wait(t, p); got.code != 0 {
		t.Errorf("got exit code %d: %s", got.code, got.stderr)
	}
}
