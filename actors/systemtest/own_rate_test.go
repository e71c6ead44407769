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
	inBubble(t, 512, func(b *bubble) {
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) { s.RateSchedule = byMinute("1K", "8K", "0", "off") }), true)
		for _, want := range []int{60 << 10, 540 << 10} {
			settle(time.Minute)
			if got := b.meter.count("received"); got < want*3/4 || got > want*5/4 {
				b.Errorf("%d bytes were received, want about %d", got, want)
			}
		}
		settle(30 * time.Second)
		b.waits(sys, "a", transfer.PauseSystemPolicy, "schedule")
		settle(35 * time.Second)
		b.want(sys, "a", transfer.PhaseCompleted)
		b.checkResult("a")
	})
}

func TestBatchFollowsItsSchedule(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		f.settings.Template.RateSchedule = byMinute("2K", "0", "off")
		f.write(f.from, "f", 60, 4<<10)
		sys := b.node()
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
	inUpload(t, outgoing.ProtocolTus, 8, func(b *bubble, far *actorstest.UploadServer) {
		sys := b.node()
		b.create(sys, uploadSpec("a", func(s *request.Spec) { s.RateLimit = chunk }), true)
		settle(4 * time.Second)
		faster := uploadSpec("a", func(s *request.Spec) {
			s.Retries = 3
			s.Server().Headers = []place.Header{{Name: "Authorization", Value: "Bearer renewed"}}
		})
		_, err := sys.Replace(b.Context(), faster, true)
		b.code(err, errcode.State)
		b.command(sys, "a", transfer.Pause{})
		_, err = sys.Replace(b.Context(), uploadSpec("a", func(s *request.Spec) { s.Server().Headers = []place.Header{{Name: "X-Author", Value: "b"}} }), true)
		b.code(err, errcode.IDConflict)
		if _, err = sys.Replace(b.Context(), faster, true); err != nil {
			b.Fatal(err)
		}
		resumed := time.Now()
		b.command(sys, "a", transfer.Resume{})
		b.sent(sys, far, "a")
		if time.Since(resumed) > time.Second || far.Read() > 10*chunk {
			b.Errorf("the rest took %v, and the server got %d bytes", time.Since(resumed), far.Read())
		}
	})
}
