package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/costtest"
	"godwit/internal/invariants/invariantstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/request"
)

// TestCostOfSmallDownload bounds what the engine spends on each small file, from its creation to its
// end. The allocations include those of the stores and the source in memory.
func TestCostOfSmallDownload(t *testing.T) {
	invariantstest.TurnOff(t)
	InBubble(t, 1, func(b *Bubble) {
		const files = 100
		counts := countRequests(b)
		b.Source = actorstest.NewSource(t, 100)
		sys := b.Node()
		download := func(id string) {
			b.Create(sys, b.Spec(id), true)
			Settle(time.Millisecond)
		}
		download("first")
		before := costtest.Allocated()
		for i := range files {
			download(fmt.Sprint(i))
		}
		costtest.Allocated().Since(before).Check(b.T, files, costtest.Allocations{Count: 425, Bytes: 62 << 10})
		requests := len(b.Source.Requests())
		writes := counts.writes.Load()
		reads := counts.reads.Load()
		if writes != 3*(files+1) || reads != 0 || requests != files+1 {
			b.Errorf("%d files took %d writes and %d reads of records, and %d requests", files+1, writes, reads, requests)
		}
		for i := range files {
			b.Completed(sys, fmt.Sprint(i))
		}
	})
}

// TestLongWatchSkipsShortRuns checks that a watch of many transfers gets only the result of a download that takes
// less than a second, and still learns that a longer one is running.
func TestLongWatchSkipsShortRuns(t *testing.T) {
	for delay, want := range map[time.Duration]transfer.Phase{900 * time.Millisecond: transfer.PhaseCompleted, time.Minute: transfer.PhaseRunning} {
		InBubble(t, 1, func(b *Bubble) {
			b.Source = actorstest.NewSource(t, 100)
			b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: delay} }
			sys := b.Node()
			ids := make([]string, 100)
			for i := range ids {
				ids[i] = fmt.Sprint(i)
				b.Create(sys, b.Spec(ids[i], func(s *request.Spec) { s.Start = time.Now().Add(time.Duration(i+1) * time.Hour) }), true)
			}
			watch := sys.Watch(ids)
			defer watch.Close()
			for {
				view, err := watch.Next(b.Context())
				if err != nil {
					b.Fatal(err)
				}
				if s := &view.State; s.Attempts > 0 {
					if late := time.Since(s.Started); s.Phase != want || late > 1500*time.Millisecond {
						b.Errorf("first update is %s after %v, want %s within 1.5s", s.Phase, late, want)
					}
					return
				}
			}
		})
	}
}
