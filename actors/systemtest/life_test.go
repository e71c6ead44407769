package systemtest

import (
	"slices"
	"testing"
	"time"

	"godwit/actors"
	"godwit/storage/storagetest"
	"godwit/transfer"
)

// TestLife follows one transfer from its creation to its result, in both kinds
// of store.
func TestLife(t *testing.T) {
	t.Parallel()
	inBubble(t, 5, func(b *bubble) {
		sys := b.node()
		b.create(sys, b.spec("a"), false)
		settle(time.Minute)
		b.want(sys, "a", transfer.PhaseIdle)
		b.command(sys, "a", transfer.Start{})
		snap := b.completed(sys, "a")
		if got := snap.State.OnWire; got != 5*partSize {
			b.Errorf("%d bytes on the wire, want %d", got, 5*partSize)
		}
		if left := b.objects.Uploads(); len(left) > 0 {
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
		inBubble(t, parts, func(b *bubble) {
			b.config = func(c *actors.Config) { c.OnDemand = true }
			b.hook = func(call storagetest.Call) storagetest.Fault {
				if call.Op == storagetest.OpPut || call.Op == storagetest.OpComplete {
					return storagetest.Fault{Delay: time.Hour}
				}
				return storagetest.Fault{}
			}
			sys := b.node()
			b.create(sys, b.spec("a"), true)
			settle(time.Second)
			b.want(sys, "a", transfer.PhaseCompleting)
			sys.Abandon()
			b.hook = nil
			sys = b.node()
			if s := b.get(sys, "a").State; s.Phase != transfer.PhasePaused || !slices.Contains(s.Pauses, transfer.PauseSystemPolicy) {
				b.Fatalf("it is %s %v", s.Phase, s.Pauses)
			}
			if _, err := sys.Command(b.Context(), "a", transfer.Resume{}, ""); err != nil {
				b.Fatal(err)
			}
			b.completed(sys, "a")
		})
	}
}
