package systemtest

import (
	"io"
	"maps"
	"os"
	"syscall"
	"testing"

	"godwit"
)

func TestGroupEndsOnce(t *testing.T) {
	// Each case begins while the second member waits for the server.
	for name, meanwhile := range map[string]func(*world, *godwit.Manager, *godwit.Transfer){
		"exit": func(*world, *godwit.Manager, *godwit.Transfer) {},
		"repeat": func(w *world, m *godwit.Manager, _ *godwit.Transfer) {
			w.startAlbum(m, "finish", "/held")
			other := w.open()
			w.startAlbum(other, "finish", "/held")
			other.Close()
		},
		"pause": func(w *world, m *godwit.Manager, held *godwit.Transfer) {
			w.pause(held)
			m.Close()
			w.wantEnds("", "")
			next := w.open()
			check(w.T, must(next.Get(w.ctx, held.ID)).Resume(w.ctx))
			next.Close()
		},
		"killed keeper": func(w *world, m *godwit.Manager, held *godwit.Transfer) {
			w.signal(syscall.SIGKILL, "--keeper")
			must(m.Get(w.ctx, held.ID))
		},
		"killed relay": func(w *world, m *godwit.Manager, held *godwit.Transfer) {
			w.signal(syscall.SIGKILL, "--relay")
			must(m.Get(w.ctx, held.ID))
		},
		"power loss": func(w *world, m *godwit.Manager, _ *godwit.Transfer) {
			m.Close()
			w.signal(syscall.SIGKILL, "")
			w.open().Close()
		},
		"shutdown": func(w *world, m *godwit.Manager, _ *godwit.Transfer) {
			w.signal(syscall.SIGTERM, "")
			w.open().Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			m := w.open()
			members := w.startAlbum(m, "finish", "/held")
			w.awaitRequest()
			meanwhile(w, m, members[1])
			m.Close()
			w.release()
			w.wantEnds("album COMPLETED\n", "2 ready\n")
			if got := readFile(w.dir+"/a") + readFile(w.dir+"/b"); got != content+content {
				t.Errorf("the files have %q", got)
			}
		})
	}
}

func TestTransferIsFoundUntilAcknowledged(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	r := w.get("/file", "50%41 a?b#c\n100%")
	r.ID = "a"
	r.Labels = map[string]string{"album": "7"}
	last := must(w.run(m, r))
	size := int64(len(content))
	if last.Status != godwit.Completed || last.Path != r.Path || last.Done != size || last.Total != size || !maps.Equal(last.Labels, r.Labels) {
		t.Errorf("the last state is %+v", last)
	}
	if got := must(os.ReadFile(r.Path)); string(got) != content {
		t.Errorf("the file has %q", got)
	}
	if got := must(io.ReadAll(must(last.Open(w.ctx)))); string(got) != content {
		t.Errorf("Open reads %q", got)
	}
	if again := must(m.Start(w.ctx, r)); again.Status != godwit.Completed || w.unacknowledged(m) != "a" {
		t.Errorf("a repeated request finds %+v among %q", again, w.unacknowledged(m))
	}
	check(t, last.Acknowledge(w.ctx))
	if got := w.unacknowledged(m); got != "" {
		t.Errorf("after Acknowledge, Transfers yields %q", got)
	}
}
