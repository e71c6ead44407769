package transferactor_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
)

// TestEndIsToldOnceRecorded publishes a result while its record cannot be written: gets, lists and
// watches show the end only when it is recorded, since a crash could undo it.
func TestEndIsToldOnceRecorded(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 2, func(b *systemtest.Bubble) {
		var published, away atomic.Bool
		away.Store(true)
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if c.Op == storagetest.OpComplete {
				published.Store(true)
			}
			if c.Op == storagetest.OpSwap && strings.Contains(c.Name, "/t/") && published.Load() && away.Load() {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		systemtest.Settle(10 * time.Second)
		if !published.Load() {
			t.Fatal("nothing was published")
		}
		told := func() (asked, listed transfer.Phase) {
			page, err := sys.List(b.Context(), actors.Query{Limit: 10})
			if err != nil || len(page.Transfers) != 1 {
				t.Fatalf("%d transfers, %v", len(page.Transfers), err)
			}
			return b.Get(sys, "a").State.Phase, page.Transfers[0].State.Phase
		}
		if asked, listed := told(); asked != transfer.PhaseCompleting || listed != transfer.PhaseCompleting {
			t.Errorf("asked, it is %s, listed, it is %s", asked, listed)
		}
		away.Store(false)
		b.Completed(sys, "a")
		if asked, listed := told(); asked != transfer.PhaseCompleted || listed != transfer.PhaseCompleted {
			t.Errorf("asked, it is %s, listed, it is %s", asked, listed)
		}
	})
}
