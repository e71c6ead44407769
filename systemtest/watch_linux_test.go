//go:build integration

package systemtest

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"testing"

	"godwit"
	"godwit/client"
)

func TestWatchFollowsWhatTransfersYields(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	w.acknowledge(must(m.Start(w.ctx, w.get("/file", "acknowledged"))))
	failed, _ := w.run(m, w.get("/flaky", "retried"))
	ends := map[string]string{}
	var err error
	for state, watchErr := range m.Watch(w.ctx) {
		if err = watchErr; err != nil || !state.Status.Ended() {
			continue
		}
		ends[state.Path[len(w.dir):]] += string(state.Status) + " "
		switch {
		case state.Status == godwit.Failed:
			w.release()
			check(t, state.Retry(w.ctx))
		case state.ID == failed.ID:
			check(t, state.Acknowledge(w.ctx))
			must(m.Start(w.ctx, w.get("/file", "later")))
		default:
			check(t, m.Close())
		}
	}
	wantKind(t, "the end of the watch", err, godwit.ErrClosed)
	if got, want := fmt.Sprint(ends), "map[/later:COMPLETED  /retried:FAILED COMPLETED ]"; got != want {
		t.Errorf("Watch has yielded the ends %s, want %s", got, want)
	}
}

// TestWatchYieldsAnEndThatIsAlreadyAcknowledged kills the relay, so that the watch skips the states between.
func TestWatchYieldsAnEndThatIsAlreadyAcknowledged(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	film := must(m.Start(w.ctx, w.get("/held", "film")))
	interrupt := sync.OnceFunc(func() {
		w.signal(syscall.SIGKILL, "--relay")
		w.release()
		w.acknowledge(must(w.open().Get(w.ctx, film.ID)))
	})
	for state, err := range m.Watch(w.ctx) {
		check(t, err)
		if state.Status.Ended() {
			return
		}
		interrupt()
	}
}

func TestWatchHasTheAttentionOfAGroup(t *testing.T) {
	w := newWorld(t)
	m := must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Commands: map[string][]string{"finish": {"false"}}}))
	defer m.Close()
	member := w.startAlbum(m, "finish", "/file")[0]
	w.await("the attention", func() bool { return must(m.Get(w.ctx, member.ID)).Attention != nil })
	for state, err := range m.Watch(w.ctx) {
		check(t, err)
		if client.CodeOf(state.Attention) != "exec.failed" {
			t.Errorf("%s has the attention %v", state.ID, state.Attention)
		}
		return
	}
}

func TestWatchOfManyTransfersIsCheap(t *testing.T) {
	w := newSerialWorld(t)
	others := runtime.NumGoroutine()
	m := w.open()
	check(t, os.WriteFile(w.dir+"/source", []byte(content), 0o600))
	var requests []godwit.Request
	for i := range 2000 {
		requests = append(requests, godwit.Request{URL: "file://" + w.dir + "/source", Path: fmt.Sprint(w.dir, "/files/", i)})
	}
	must(m.StartGroup(w.ctx, godwit.Group{}, requests...))
	relayFiles := fmt.Sprintf("/proc/%d/fd", w.processes("--relay")[0])
	var completed, goroutines, descriptors int
	done := map[string]int64{}
	for state, err := range m.Watch(w.ctx) {
		check(t, err)
		if state.Done < done[state.ID] {
			t.Errorf("Done has fallen from %d: %+v", done[state.ID], state)
		}
		done[state.ID] = state.Done
		goroutines = max(goroutines, runtime.NumGoroutine()-others)
		descriptors = max(descriptors, len(must(os.ReadDir(relayFiles))), len(must(os.ReadDir("/proc/self/fd"))))
		if state.Status.Ended() {
			check(t, state.Err)
			completed++
		}
		if completed == len(requests) {
			break
		}
	}
	t.Logf("%d goroutines, and %d descriptors in the application or its relay", goroutines, descriptors)
	if goroutines > 20 || descriptors > 20 {
		t.Error("the limit is 20 each")
	}
}
