package systemtest

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestTransferFollowsItsSchedule(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InBubble(t, 512, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.RateSchedule = ByMinute("1K", "8K", "0", "off") }), true)
		for _, want := range []int{60 << 10, 540 << 10} {
			Settle(time.Minute)
			if got := b.Meter.Count("received"); got < want*3/4 || got > want*5/4 {
				b.Errorf("%d bytes were received, want about %d", got, want)
			}
		}
		Settle(30 * time.Second)
		b.waits(sys, "a", transfer.PauseSystemPolicy, "schedule")
		Settle(35 * time.Second)
		b.Want(sys, "a", transfer.PhaseCompleted)
		b.CheckResult("a")
	})
}

func TestUploadResumesWithOtherOptions(t *testing.T) {
	t.Parallel()
	InUpload(t, outgoing.ProtocolTus, 8, func(b *Bubble, far *actorstest.UploadServer) {
		sys := b.Node()
		b.Create(sys, UploadSpec("a", func(s *request.Spec) { s.RateLimit = Chunk }), true)
		Settle(4 * time.Second)
		faster := UploadSpec("a", func(s *request.Spec) {
			s.Retries = 3
			s.Server().Headers = []place.Header{{Name: "Authorization", Value: "Bearer renewed"}}
		})
		_, err := sys.Replace(b.Context(), faster, true)
		b.Code(err, errcode.State)
		b.Command(sys, "a", transfer.Pause{})
		_, err = sys.Replace(b.Context(), UploadSpec("a", func(s *request.Spec) { s.Server().Headers = []place.Header{{Name: "X-Author", Value: "b"}} }), true)
		b.Code(err, errcode.IDConflict)
		if _, err = sys.Replace(b.Context(), faster, true); err != nil {
			b.Fatal(err)
		}
		resumed := time.Now()
		b.Command(sys, "a", transfer.Resume{})
		b.Sent(sys, far, "a")
		if time.Since(resumed) > time.Second || far.Read() > 10*Chunk {
			b.Errorf("the rest took %v, and the server got %d bytes", time.Since(resumed), far.Read())
		}
	})
}
