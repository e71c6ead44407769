package transferactor_test

import (
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
)

// brokenMeter panics when a shard counts its transfers.
type brokenMeter struct{ actors.Meter }

func (brokenMeter) Transfers(string, string, int) { panic("a bug in the meter") }

// TestCrashWhileLoading: if a shard crashes before it has loaded its records, the start fails with
// the cause.
func TestCrashWhileLoading(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 4, func(b *systemtest.Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a"), false)
		sys.Abandon()
		b.Config = func(c *actors.Config) { c.Meter = brokenMeter{b.Meter} }
		if _, err := b.TryNode(b.Context()); err == nil || !strings.Contains(err.Error(), "a bug in the meter") {
			b.Errorf("started with %v", err)
		}
	})
}

// TestCallsEndWithTheNode checks that a call to a crashed actor returns no later than when the node
// stops.
func TestCallsEndWithTheNode(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 4, func(b *systemtest.Bubble) {
		sys := b.Node()
		systemtest.CrashActor(sys, "shards")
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
