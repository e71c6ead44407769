//go:build integration

package chaos

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// pipedSize is the size of a download that does not fit into the data folder of a pipedGet.
const pipedSize = 96 * mib

// pipedGet runs `godwit get -O -` with a data folder of 72 MiB.
type pipedGet struct {
	t         *testing.T
	origin    *webtest.Origin
	data      string
	env, args []string
}

func newPipedGet(t *testing.T, behavior webtest.Behavior) *pipedGet {
	g := &pipedGet{t: t, data: t.TempDir(), env: environment(t)}
	if err := syscall.Mount("tmpfs", g.data, "tmpfs", 0, "size=72m"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(g.data, syscall.MNT_DETACH) })
	g.origin = webtest.New(t, webtest.Options{Seed: 5, Size: pipedSize, Behavior: behavior})
	g.args = []string{"get", "-q", "--data-dir", g.data, g.origin.URL("/dump"), "-O", "-"}
	return g
}

// start returns the running command and its standard output.
func (g *pipedGet) start(more ...string) (*nodes.Process, *os.File) {
	g.t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		g.t.Fatal(err)
	}
	defer w.Close()
	log := filepath.Join(g.t.TempDir(), "stderr")
	args := append([]string{"-c", `exec "$@" 2>"$0"`, log, binary(g.t)}, g.args...)
	p, err := nodes.StartTo(w, "/bin/sh", append(args, more...), g.env)
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() {
		p.Kill()
		_ = r.Close()
		if g.t.Failed() {
			text, _ := os.ReadFile(log)
			g.t.Logf("standard error: %s", text)
		}
	})
	return p, r
}

// read reads from offset to end, or until the output ends, and returns the new offset. All bytes must be right.
func (g *pipedGet) read(out io.Reader, offset, end int64) int64 {
	g.t.Helper()
	content := webtest.Content{Seed: 5, Generation: 1, Size: pipedSize}
	got := make([]byte, 64<<10)
	want := make([]byte, 64<<10)
	for offset < end {
		n, err := out.Read(got[:min(int64(len(got)), end-offset)])
		if m, _ := content.ReadAt(want[:n], offset); !bytes.Equal(got[:n], want[:m]) {
			g.t.Fatalf("wrong bytes after offset %d", offset)
		}
		offset += int64(n)
		if err != nil {
			break
		}
	}
	return offset
}

// finish reads the rest of the output and returns the exit code, which may be 0 only for complete output.
func (g *pipedGet) finish(p *nodes.Process, out io.Reader, offset int64) int {
	g.t.Helper()
	offset = g.read(out, offset, pipedSize+1)
	code := wait(g.t, p).code
	if code == 0 && offset != pipedSize {
		g.t.Fatalf("exit code 0 after %d of %d bytes", offset, pipedSize)
	}
	return code
}

// want runs the command to its end, and checks that it leaves no file.
func (g *pipedGet) want(code int, more ...string) {
	g.t.Helper()
	p, out := g.start(more...)
	if got := g.finish(p, out, 0); got != code {
		g.t.Fatalf("got exit code %d, want %d", got, code)
	}
	g.leftNothing()
}

func (g *pipedGet) leftNothing() {
	g.t.Helper()
	if left := files(g.t, filepath.Join(g.data, "stdout")); len(left) > 0 {
		g.t.Errorf("files were left: %v", left)
	}
}

func TestPipeLargerThanTheDisk(t *testing.T) {
	for name, behavior := range map[string]webtest.Behavior{
		"cut connections": {CutAt: 70 * mib, CutTimes: 3},
		"no validator":    {CutAt: 70 * mib, CutTimes: 2, ETag: webtest.ETagNone, Modified: webtest.ModifiedNone},
		"no ranges":       {Ranges: webtest.RangesOff},
		"no size":         {Ranges: webtest.RangesOff, Length: webtest.LengthNone},
	} {
		t.Run(name, func(t *testing.T) {
			g := newPipedGet(t, behavior)
			g.want(0, "--checksum", "sha256:"+g.origin.SHA256())
		})
	}
	t.Run("wrong checksum", func(t *testing.T) {
		newPipedGet(t, webtest.Behavior{}).want(9, "--checksum", "sha256:"+strings.Repeat("1", 64))
	})
	t.Run("changed source", func(t *testing.T) {
		g := newPipedGet(t, webtest.Behavior{CutAt: 80 * mib, CutTimes: 1})
		p, out := g.start()
		offset := g.read(out, 0, 24*mib)
		g.origin.Change()
		_, _ = io.Copy(io.Discard, out)
		if code := wait(t, p).code; code != 1 || offset != 24*mib {
			t.Fatalf("got exit code %d, want 1; read %d bytes before the change", code, offset)
		}
		g.leftNothing()
	})
}

// Each reader pauses until the others have had their turn, so all downloads read as far ahead as they may.
func TestPipesShareTheDisk(t *testing.T) {
	for _, tc := range []struct {
		disk    string
		readers int
	}{{"20m", 1}, {"80m", 4}, {"200m", 4}} {
		t.Run(fmt.Sprint(tc), func(t *testing.T) {
			g := newPipedGet(t, webtest.Behavior{})
			if err := syscall.Mount("", g.data, "", syscall.MS_REMOUNT, "size="+tc.disk); err != nil {
				t.Fatal(err)
			}
			commands := map[*nodes.Process]*os.File{}
			for range tc.readers {
				p, out := g.start("--retries", "0")
				commands[p] = out
			}
			for offset := int64(0); offset < pipedSize; offset += 16 * mib {
				for _, out := range commands {
					_ = out.SetReadDeadline(time.Now().Add(time.Minute))
					if got := g.read(out, offset, offset+16*mib); got != offset+16*mib {
						t.Fatalf("output ended after %d bytes", got)
					}
				}
			}
			for p, out := range commands {
				if code := g.finish(p, out, pipedSize); code != 0 {
					t.Errorf("got exit code %d", code)
				}
			}
			g.leftNothing()
		})
	}
}

// TestKillGetToPipe_Long interrupts the command, its reader or the command that runs its node. The output must be a
// prefix of the file, and a repeated command must deliver all of it.
func TestKillGetToPipe_Long(t *testing.T) {
	speedtest.Long(t)
	random := rand.New(rand.NewPCG(132, 1))
	victims := []string{"command", "reader", "node", "command", "interrupt"}
	for i := range speedtest.Sample(100) {
		victim := victims[i%len(victims)]
		at := 1 + random.Int64N(pipedSize-mib)
		hasChecksum := random.IntN(2) == 0
		var behavior webtest.Behavior
		if random.IntN(4) == 0 {
			behavior = webtest.Behavior{Ranges: webtest.RangesOff, Length: webtest.LengthNone}
		}
		t.Run(fmt.Sprint(victim, " at ", at), func(t *testing.T) {
			g := newPipedGet(t, behavior)
			if hasChecksum {
				g.args = append(g.args, "--checksum", "sha256:"+g.origin.SHA256())
			}
			var host *nodes.Process
			if victim == "node" || i%10 == 3 {
				host = g.startHost()
			}
			p, out := g.start()
			if got := g.read(out, 0, at); got != at {
				t.Fatalf("output ended after %d bytes", got)
			}
			switch victim {
			case "command":
				p.Kill()
			case "reader":
				_ = out.Close()
			case "node":
				host.Kill()
			case "interrupt":
				_ = p.Signal(os.Interrupt)
			}
			code := g.finish(p, out, at)
			if victim == "node" && code != 0 {
				t.Errorf("got exit code %d, want 0 although another command was killed", code)
			}
			if victim == "reader" || victim == "interrupt" {
				g.leftNothing()
			}
			g.want(0)
		})
	}
}

// startHost starts another command on the data folder, which runs until it is killed.
func (g *pipedGet) startHost() *nodes.Process {
	g.t.Helper()
	requested := make(chan struct{})
	notify := sync.OnceFunc(func() { close(requested) })
	g.origin.Handle("/slow", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write(make([]byte, 64<<10))
		notify()
		<-r.Context().Done()
	}))
	p := start(g.t, g.env, "get", "-q", "--data-dir", g.data, g.origin.URL("/slow"), "-O", filepath.Join(g.t.TempDir(), "slow"))
	select {
	case <-requested:
	case <-p.Done():
		g.t.Fatalf("the other command ended: %s", p.Stderr())
	}
	return p
}

func TestDiscardedBytesAreNeverDelivered(t *testing.T) {
	g := newPipedGet(t, webtest.Behavior{})
	transfer := func(verb, id string) result { return godwit(t, g.env, "transfer", verb, id, "--data-dir", g.data) }
	p, out := g.start("--id", "once")
	offset := g.read(out, 0, 40*mib)
	if got := transfer("cat", "once"); got.code != 5 || got.stdout != "" {
		t.Errorf("a second reader got %d bytes and exit code %d, want 5: %s", len(got.stdout), got.code, got.stderr)
	}
	g.read(out, offset, pipedSize-8*mib)
	if got := transfer("watch", "once"); got.code != 0 {
		t.Fatalf("got exit code %d: %s", got.code, got.stderr)
	}
	p.Kill()
	if got := transfer("cat", "once"); got.code == 0 || got.stdout != "" {
		t.Errorf("a later reader got %d bytes and exit code %d", len(got.stdout), got.code)
	}
	if got := transfer("rm", "once"); got.code != 0 {
		t.Fatalf("got exit code %d: %s", got.code, got.stderr)
	}
	g.want(0, "--if-exists", "skip")
}

// A download with a window must not offer its discarded parts to another download of its URL.
func TestPipeSharesNoDownload(t *testing.T) {
	g := newPipedGet(t, webtest.Behavior{})
	p, out := g.start()
	offset := g.read(out, 0, 40*mib)
	file := filepath.Join(t.TempDir(), "dump")
	if got := godwit(t, g.env, "get", "--data-dir", g.data, g.origin.URL("/dump"), "-O", file); got.code != 0 {
		t.Fatalf("got exit code %d: %s", got.code, got.stderr)
	}
	matches(t, file, g.origin.Content())
	if code := g.finish(p, out, offset); code != 0 {
		t.Fatalf("got exit code %d", code)
	}
}
