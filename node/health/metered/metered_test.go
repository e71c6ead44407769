package metered

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestPollsOnlyForWork plays a transfer that waits on a metered connection, resumes, and ends.
func TestPollsOnlyForWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isMetered, waits atomic.Bool
		var asked atomic.Int32
		var w *Watcher
		w = New(func() {
			if waits.Load() {
				waits.Store(w.Metered())
			}
		})
		w.ask = func(context.Context) bool {
			asked.Add(1)
			return isMetered.Load()
		}
		go w.Watch(t.Context())
		check := func(after string, polls int, wantWaits bool, wantAsked int32) {
			t.Helper()
			synctest.Sleep(time.Duration(polls) * pollInterval)
			if n := asked.Swap(0); waits.Load() != wantWaits || n != wantAsked {
				t.Errorf("%s: waits is %v after %d requests, want %v after %d", after, waits.Load(), n, wantWaits, wantAsked)
			}
		}
		isMetered.Store(true)
		check("without work", 100, false, 0)
		waits.Store(w.Metered())
		check("at the start of the work", 0, true, 1)
		check("on a metered connection", 5, true, 5)
		isMetered.Store(false)
		check("on a free connection", 1, false, 1)
		check("after the end of the work", 100, false, 1)

		isMetered.Store(true)
		waits.Store(w.Metered())
		check("at the start of later work", 0, true, 1)
		waits.Store(false)
		check("after that work was canceled", 100, false, 1)
	})
}
