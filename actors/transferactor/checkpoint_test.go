package transferactor_test

import (
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// TestStalledDownloadSurvivesKill stores two parts at once, after which the source sends nothing.
func TestStalledDownloadSurvivesKill(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 8, 1, func(c *systemtest.Cluster) {
		c.Source.Script = func(index int, _ backend.Request) actorstest.Answer {
			if index == 1 {
				return actorstest.Answer{Cut: 2 * systemtest.PartSize, Stall: time.Minute}
			}
			return actorstest.Answer{}
		}
		c.Create(c.Any(0), c.Spec("t", systemtest.OneConnection), true)
		systemtest.Settle(700 * time.Millisecond)
		c.Kill("n1", true)
		c.Completed(c.Start("n1"), "t")
		if got, want := c.Source.Served(), c.Source.Content().Size; got != want {
			c.Errorf("the source has sent %d bytes, want %d", got, want)
		}
	})
}

// TestCheckpointsFollowTheBytesAtRisk counts what a command writes in the first minute of a download.
func TestCheckpointsFollowTheBytesAtRisk(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rate                          int64
		flushes, minWrites, maxWrites int64
	}{
		"32 KiB/s":  {rate: 32 << 10, flushes: 1, minWrites: 8, maxWrites: 14},
		"512 KiB/s": {rate: 512 << 10, flushes: 8, minWrites: 12, maxWrites: 18},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
				var flushes, writes atomic.Int64
				b.Hook = faulttest.Optional(t, func(call storagetest.Call) storagetest.Fault {
					switch call.Op {
					case storagetest.OpSync:
						flushes.Add(1)
					case storagetest.OpCreate, storagetest.OpSwap:
						writes.Add(1)
					}
					return storagetest.Fault{}
				})
				b.Config = func(c *actors.Config) { c.OnDemand = true }
				b.Source = actorstest.NewSource(t, 70*c.rate)
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: c.rate} }
				sys := b.Node()
				b.Create(sys, b.Spec("t", systemtest.OneConnection), true)
				systemtest.Settle(time.Minute)
				if n := writes.Load(); flushes.Load() != c.flushes || n < c.minWrites || n > c.maxWrites {
					b.Errorf("the file was flushed %d times, and %d records were written", flushes.Load(), n)
				}
				b.Completed(sys, "t")
			})
		})
	}
}

func TestClusterFlushesBeforeEachCheckpoint(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		const rate = 32 << 10
		var flushes atomic.Int64
		c.Hook = faulttest.Optional(t, func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpSync {
				flushes.Add(1)
			}
			return storagetest.Fault{}
		})
		c.Source = actorstest.NewSource(t, 70*rate)
		c.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: rate} }
		sys := c.Start("n1")
		c.Create(sys, c.Spec("t", systemtest.OneConnection), true)
		systemtest.Settle(time.Minute)
		if n := flushes.Load(); n < 5 {
			c.Errorf("the file was flushed %d times in a minute", n)
		}
		c.Completed(sys, "t")
	})
}
