package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/message"
	"godwit/internal/speedtest"
	"godwit/storage/pages"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// byMinute returns a schedule that switches to the next rate every minute, starting now.
func byMinute(rates ...string) (schedule string) {
	for i, rate := range rates {
		schedule += fmt.Sprintf("%s,%s ", time.Now().Add(time.Duration(i)*time.Minute).Format("15:04"), rate)
	}
	return schedule
}

func TestTransferFollowsItsSchedule(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InBubble(t, 512, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.RateSchedule = byMinute("1K", "8K", "0", "off") }), true)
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

func TestBatchFollowsItsSchedule(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		f := newBatchFixture(b, 0)
		f.settings.Template.RateSchedule = byMinute("2K", "0", "off")
		f.write(f.from, "f", 60, 4<<10)
		sys := b.Node()
		f.ask(sys, "b1", message.OpCreate, f.plan("b1"))
		counts := pages.CountsOf(f.poll(sys, "b1", 110*time.Second).GetCounts())
		if got := counts.Done[syncs.New].Files; got < 25 || got > 35 {
			b.Errorf("%d files of 4 KiB were copied in a minute at 2 KiB/s and during a stop", got)
		}
		if status := f.poll(sys, "b1", 15*time.Second); status.GetResult() == nil {
			b.Errorf("the batch has not ended without a limit: %v", status)
		}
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
