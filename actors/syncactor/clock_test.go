package syncactor_test

import (
	"os"
	"testing"
	"time"

	"godwit/actors/systemtest"
)

// The test looks at the destination, because any request for the sync would start a run that is due.
func TestScheduleIsCheckedAfterAJump(t *testing.T) {
	for name, c := range map[string]struct {
		cron        string
		every, jump time.Duration
		want        int
	}{
		"cron":             {"0 */6 * * *", 0, 8 * time.Hour, 1},
		"interval":         {"", 6 * time.Hour, 8 * time.Hour, 1},
		"interval not due": {"", 6 * time.Hour, time.Hour, 0},
		"step back":        {"", 6 * time.Hour, -8 * time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
				f := newBatchFixture(b, 0)
				step := b.WithClock()
				f.settings.Cron = c.cron
				f.settings.Every = c.every
				f.mustSync(f.startSync(b.Node()))
				systemtest.Settle(time.Minute)
				f.write(f.from, "a", 1, 10)
				step(c.jump)
				systemtest.Settle(30 * time.Second)
				if files, _ := os.ReadDir(f.to); len(files) != c.want {
					t.Errorf("the destination has %v, want %d files", files, c.want)
				}
			})
		})
	}
}
