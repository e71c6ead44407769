package transferactor_test

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestCancelWhilePublishing cancels a transfer while its result is being published. If publishing
// succeeds, the transfer stays completed. If it fails, it is not retried, even after a crash of the
// node.
func TestCancelWhilePublishing(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, test := range map[string]struct {
		parts         int
		fails, killed bool
		want          transfer.Phase
	}{
		"succeeds":         {2, false, false, transfer.PhaseCompleted},
		"fails":            {2, true, false, transfer.PhaseCanceled},
		"killed, fails":    {2, true, true, transfer.PhaseCanceled},
		"killed succeeds":  {2, false, true, transfer.PhaseCompleted},
		"small, succeeds":  {1, false, false, transfer.PhaseCompleted},
		"small, fails":     {1, true, false, transfer.PhaseCanceled},
		"small and killed": {1, false, true, transfer.PhaseCanceled}, // the content was in memory
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, test.parts, func(b *systemtest.Bubble) {
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					switch {
					case c.Op != storagetest.OpComplete && c.Op != storagetest.OpPut:
						return storagetest.Fault{}
					case test.fails:
						return storagetest.Fault{Delay: time.Minute, Kind: backend.ErrPartLost}
					}
					return storagetest.Fault{Delay: time.Minute}
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a"), true)
				systemtest.Settle(10 * time.Second)
				view := b.Command(sys, "a", transfer.Cancel{By: "me", Reason: "enough"})
				if view.State.Phase != transfer.PhaseCompleting || !view.State.CancelWanted {
					b.Fatalf("answered with %s, cancel wanted: %v", view.State.Phase, view.State.CancelWanted)
				}
				if test.killed {
					sys.Abandon()
					systemtest.Settle(time.Second)
					sys = b.Node()
				}
				view = b.Await(sys, "a")
				if view.State.Phase != test.want {
					b.Fatalf("it is %s, want %s", view.State.Phase, test.want)
				}
				if by := view.State.CanceledBy; (by == "me") != (test.want == transfer.PhaseCanceled) {
					b.Errorf("canceled by %q", by)
				}
				systemtest.Settle(time.Hour)
				if left := b.Objects.Uploads(); len(left) > 0 {
					b.Errorf("left behind: %v", left)
				}
			})
		})
	}
}

// TestAnotherURL changes the URL of a paused transfer. The transfer resumes if the content is the
// same, and otherwise restarts without counting a content change.
func TestAnotherURL(t *testing.T) {
	t.Parallel()
	for name, changed := range map[string]bool{"same content": false, "other content": true} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 6, func(b *systemtest.Bubble) {
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: systemtest.PartSize} }
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
				systemtest.Settle(2500 * time.Millisecond)
				before := b.Command(sys, "a", transfer.Pause{})
				if changed {
					b.Source.Change()
				}
				url := before.State.Spec.Source.URL() + "?token=new"
				b.Command(sys, "a", transfer.Update{Source: &url, SetHeaders: []place.Header{{Name: "X-Key", Value: "new"}}})
				b.Command(sys, "a", transfer.Resume{})
				view := b.Completed(sys, "a")
				if before.State.Gen.Ledger.Count() == 0 {
					b.Fatal("paused before anything was stored")
				}
				if restarted := view.State.Restarts > 0; restarted != changed || view.State.Changes > 0 {
					b.Errorf("%d restarts, %d changes", view.State.Restarts, view.State.Changes)
				}
				last := b.Source.Requests()[len(b.Source.Requests())-1]
				if last.URL != url || len(last.Headers) != 1 || last.Headers[0].Value != "new" {
					b.Errorf("asked %s with %v", last.URL, last.Headers)
				}
			})
		})
	}
}
