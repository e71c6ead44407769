package systemtest

import (
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/storage/backend"
)

// TestLifeOverNodes checks that a single log field identifies a transfer in the logs of both
// processes that owned it. The reported wait for a slot must include the time spent waiting in the
// first process.
func TestLifeOverNodes(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: 20 * time.Second} }
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.Node()
		b.Create(sys, b.Spec("first"), true)
		Settle(time.Second)
		b.Create(sys, b.Spec("second"), true)
		Settle(10 * time.Second)
		sys.Abandon()
		sys = b.Node()
		b.Completed(sys, "first")
		b.Completed(sys, "second")
		var life []string
		for _, line := range b.log.all() {
			if strings.Contains(line, "transfer=first ") {
				life = append(life, line)
			}
		}
		for i, want := range []string{"INFO transfer started ", "INFO transfer claimed ", "INFO transfer started ", "INFO transfer completed "} {
			if len(life) != 4 || !strings.HasPrefix(life[i], want) {
				b.Fatalf("the log of the first transfer is %q, want 4 lines of which line %d begins with %q", life, i+1, want)
			}
		}
		if !strings.Contains(life[1], "reason=restart host=origin.example bytes=0") {
			b.Errorf("the claim is logged as %q, want reason=restart host=origin.example bytes=0", life[1])
		}
		// One transfer resumes after 11 s, the other 20 s later; the first had stored nothing yet.
		if got := b.Meter.Count("waited DEFAULT"); got < 40 || got > 45 {
			b.Errorf("%d s in the queue", got)
		}
		if got := b.Meter.Count("ended COMPLETED"); got != 2 {
			b.Errorf("%d ended", got)
		}
	})
}
