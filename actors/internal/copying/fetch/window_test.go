package fetch

import (
	"cmp"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"godwit/transfer"
)

// TestWindowBoundsAnySource moves the window only when the fetcher has had a long time to overrun it, and only up to
// the first missing part, as a reader would.
func TestWindowBoundsAnySource(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		script := draw(rt)
		count := rapid.IntRange(1, 16).Draw(rt, "parts")
		size := rapid.Int64Range(1, 8).Draw(rt, "window") * partSize
		connections := rapid.IntRange(0, 4).Draw(rt, "connections")
		limits := rapid.SliceOfN(rapid.Int64Range(0, 8), 1, 4).Draw(rt, "parts ahead of the start")
		var problem error
		synctest.Test(t, func(*testing.T) {
			r := newRig(t, count, false)
			r.source.Script = script
			r.cfg.Connections = connections
			window := NewWindow(0, size)
			r.cfg.Window = window
			stored := map[int]bool{}
			checks := 0
			check := func() {
				checks++
				window.Limit(window.Start() + limits[checks%len(limits)]*partSize)
				for _, ev := range r.take() {
					if p, ok := ev.(transfer.PartStored); ok {
						stored[p.Part.Number] = true
						if p.Part.Offset >= window.Start()+size {
							problem = fmt.Errorf("part %d is beyond the window at %d", p.Part.Number, window.Start())
						}
					}
				}
				for stored[int(window.Start()/partSize)+1] {
					window.MoveTo(window.Start() + partSize)
				}
			}
			deadline := time.Now().Add(24 * time.Hour)
			for len(stored) < count && time.Now().Before(deadline) {
				done := make(chan struct{})
				go func() {
					defer close(done)
					r.fetch()
				}()
				for running := true; running; check() {
					select {
					case <-done:
						running = false
					case now := <-time.After(2 * time.Second):
						if now.After(deadline) {
							r.run.Stop()
						}
					}
				}
				r.again()
			}
			problem = cmp.Or(problem, r.stored())
		})
		if problem != nil {
			rt.Fatal(problem)
		}
	})
}
