package systemtest

import (
	"strings"
	"testing"
	"time"

	"godwit/actors"
)

// brokenMeter panics when a shard counts its transfers.
type brokenMeter struct{ *meter }

func (brokenMeter) Transfers(string, string, int) { panic("a bug in the meter") }

// TestCrashWhileLoading: if a shard crashes before it has loaded its records, the start fails with
// the cause.
func TestCrashWhileLoading(t *testing.T) {
	t.Parallel()
	inBubble(t, 4, func(b *bubble) {
		sys := b.node()
		b.create(sys, b.spec("a"), false)
		sys.Abandon()
		b.config = func(c *actors.Config) { c.Meter = brokenMeter{b.meter} }
		if _, err := b.tryNode(b.Context()); err == nil || !strings.Contains(err.Error(), "a bug in the meter") {
			b.Errorf("started with %v", err)
		}
	})
}

// TestCallsEndWithTheNode checks that a call to a crashed actor returns no later than when the node
// stops.
func TestCallsEndWithTheNode(t *testing.T) {
	t.Parallel()
	inBubble(t, 4, func(b *bubble) {
		sys := b.node()
		crashActor(sys, "shards")
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_, _ = sys.List(b.Context(), actors.Query{Limit: 1})
		}()
		<-sys.Failed()
		_ = sys.Stop(b.Context())
		select {
		case <-ended:
		case <-time.After(time.Hour):
			b.Error("a list waits for ever")
		}
	})
}
