package transferactor_test

import (
	"slices"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
)

// TestLife follows one transfer from its creation to its result, in both kinds
// of store.
func TestLife(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 5, func(b *systemtest.Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a"), false)
		systemtest.Settle(time.Minute)
		b.Want(sys, "a", transfer.PhaseIdle)
		b.Command(sys, "a", transfer.Start{})
		view := b.Completed(sys, "a")
		if got := view.State.OnWire; got != 5*systemtest.PartSize {
			b.Errorf("%d bytes on the wire, want %d", got, 5*systemtest.PartSize)
		}
		if left := b.Objects.Uploads(); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
	})
}

// TestUnattendedWhilePublishing ends the command that started a transfer while the result is being
// published. The transfer must be shown as paused, as in any other phase, so that a later command
// that follows the transfer resumes it.
func TestUnattendedWhilePublishing(t *testing.T) {
	t.Parallel()
	for _, parts := range []int{1, 3} { // from memory, and from an upload
		systemtest.InBubble(t, parts, func(b *systemtest.Bubble) {
			b.Config = func(c *actors.Config) { c.OnDemand = true }
			b.Hook = func(call storagetest.Call) storagetest.Fault {
				if call.Op == storagetest.OpPut || call.Op == storagetest.OpComplete {
					return storagetest.Fault{Delay: time.Hour}
				}
				return storagetest.Fault{}
			}
			sys := b.Node()
			b.Create(sys, b.Spec("a"), true)
			systemtest.Settle(time.Second)
			b.Want(sys, "a", transfer.PhaseCompleting)
			sys.Abandon()
			b.Hook = nil
			sys = b.Node()
			if s := b.Get(sys, "a").State; s.Phase != transfer.PhasePaused || !slices.Contains(s.Pauses, transfer.PauseSystemPolicy) {
				b.Fatalf("it is %s %v", s.Phase, s.Pauses)
			}
			if _, err := sys.Command(b.Context(), "a", transfer.Resume{}, ""); err != nil {
				b.Fatal(err)
			}
			b.Completed(sys, "a")
		})
	}
}
