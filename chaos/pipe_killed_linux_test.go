//go:build integration

package chaos

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

func TestNextCommandRemovesKilledDownloadToPipe(t *testing.T) {
	for name, offset := range map[string]int64{"running": 20 * mib, "completed": pipedSize - 8*mib} {
		t.Run(name, func(t *testing.T) {
			g := newPipedGet(t, webtest.Behavior{})
			status := func() string { return godwit(t, g.env, "status", "--data-dir", g.data).stdout }
			live, liveOut := g.start()
			g.read(liveOut, 0, mib)
			p, out := g.start("--id", "killed")
			g.read(out, 0, offset)
			if name == "completed" {
				godwit(t, g.env, "transfer", "watch", "killed", "--data-dir", g.data)
			}
			p.Kill()
			if got := status(); strings.Contains(got, "killed") {
				t.Errorf("status shows the killed download: %s", got)
			}
			if code := g.finish(live, liveOut, mib); code != 0 {
				t.Errorf("the other download exited with %d", code)
			}
			g.leftNothing()
		})
	}
}

// A command that was interrupted, not killed, has told the user to repeat it.
func TestInterruptedDownloadToPipeIsKept(t *testing.T) {
	g := &pipedGet{t: t, data: t.TempDir(), env: environment(t)}
	g.origin = webtest.New(t, webtest.Options{Seed: 5, Size: pipedSize, Behavior: webtest.Behavior{Rate: mib}})
	g.args = []string{"get", "-q", "--data-dir", g.data, g.origin.URL("/dump"), "-O", "-", "--id", "stopped"}
	p, out := g.start()
	offset := g.read(out, 0, 1)
	_ = p.Signal(os.Interrupt)
	g.finish(p, out, offset)
	if got := godwit(t, g.env, "status", "--data-dir", g.data).stdout; !strings.Contains(got, "stopped") || strings.Contains(got, "transfer resume") {
		t.Errorf("got %q, want the download without advice to resume it", got)
	}
}

func TestNextCommandRemovesKilledStream(t *testing.T) {
	t.Parallel()
	w := newStreamWorld(t)
	parts := make(chan struct{}, 100)
	w.s3.SetFaults(faulttest.Optional(t, func(c s3test.Call) s3test.Fault {
		if c.Op == "UploadPart" {
			parts <- struct{}{}
		}
		return s3test.Fault{}
	}))
	p := w.startPut(dumpURL)
	w.feed(p, w.dump)
	<-parts
	if got := w.shell(0, `"$0" status`).stdout; !strings.Contains(got, "running") {
		t.Errorf("got %q, want the upload of a live command to continue", got)
	}
	w.check(p.Signal(syscall.SIGKILL))
	p.input.Close()
	wait(t, p.Process)
	// Neither a command without credentials nor a silent bucket may keep the parts from being removed later.
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op != "AbortMultipartUpload" {
			return s3test.Fault{}
		}
		return s3test.Fault{Status: 403, Code: "AccessDenied"}
	})
	got := w.shell(0, `env -u AWS_ACCESS_KEY_ID -u AWS_SECRET_ACCESS_KEY AWS_EC2_METADATA_DISABLED=true "$0" status`).stdout
	if !strings.Contains(got, "canceled") || strings.Contains(got, "transfer resume") {
		t.Errorf("got %q, want a canceled upload", got)
	}
	ended := make(chan struct{})
	answer := sync.OnceFunc(func() { close(ended) })
	defer answer()
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op != "AbortMultipartUpload" {
			return s3test.Fault{}
		}
		faulttest.Hit(t)
		<-ended
		return s3test.Fault{Drop: true}
	})
	w.shell(0, `"$0" status`)
	answer()
	w.s3.SetFaults(nil)
	w.shell(0, `"$0" status`)
	w.wantObject(nil)
	w.wantNoLeftovers()
}

func TestNextCommandRemovesKilledSpoolBesideALiveOne(t *testing.T) {
	t.Parallel()
	w := newStreamWorld(t)
	live := w.startPut(dumpURL)
	w.feed(live, w.dump[:2*mib])
	p := w.startPut("s3://bucket/killed")
	w.feed(p, w.dump[:2*mib])
	w.check(p.Signal(syscall.SIGKILL))
	p.input.Close()
	wait(t, p.Process)
	w.shell(0, `"$0" status`)
	partial := slices.DeleteFunc(files(t, w.data), func(name string) bool { return !strings.HasSuffix(name, ".godwit-part") })
	if len(partial) != 1 {
		t.Errorf("got partial files %q, want only that of the live command", partial)
	}
	live.input.Close()
	w.exits(live.Process, 0)
	w.wantObject(w.dump[:2*mib])
	w.wantNoLeftovers()
}

func TestStreamsShareTheDisk(t *testing.T) {
	t.Parallel()
	w := newStreamWorld(t)
	w.shell(0, `for i in 1 2 3 4 5 6; do "$0" put -q - s3://bucket/$i -- head -c 26M "$1" & all="$all $!"; done
		for p in $all; do wait $p || exit; done`)
	for i := 1; i <= 6; i++ {
		if got := w.s3.Objects()[fmt.Sprint("bucket/", i)]; !bytes.Equal(got, w.dump[:26*mib]) {
			t.Errorf("object %d has %d other bytes", i, len(got))
		}
	}
	w.wantNoLeftovers()
}
