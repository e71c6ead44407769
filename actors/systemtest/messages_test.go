package systemtest

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/internal/base/owner"
	"godwit/transfer"
)

// messageLog counts the messages to actors, except the library's start and stop messages. It
// forwards all other log records.
type messageLog struct {
	slog.Handler
	mu     sync.Mutex
	counts map[string]int
}

func countMessages(b *Bubble) *messageLog {
	l := &messageLog{Handler: b.log, counts: map[string]int{}}
	b.Config = func(c *actors.Config) { c.Logger = slog.New(l) }
	return l
}

func (l *messageLog) Enabled(context.Context, slog.Level) bool { return true }
func (l *messageLog) WithAttrs([]slog.Attr) slog.Handler       { return l }

func (l *messageLog) Handle(ctx context.Context, r slog.Record) error {
	if r.Level != owner.CrashMessage {
		return l.Handler.Handle(ctx, r)
	}
	r.Attrs(func(a slog.Attr) bool {
		if kind := a.Value.String(); a.Key == "type" && !strings.HasPrefix(kind, "*actor.") {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.counts[kind]++
		}
		return true
	})
	return nil
}

// take returns the messages since it was last called.
func (l *messageLog) take() (sum int, counts map[string]int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	counts = l.counts
	l.counts = map[string]int{}
	for _, n := range counts {
		sum += n
	}
	return sum, counts
}

// TestMessagesOfADownload limits the messages between actors for a small file to 15, plus one if
// the connection is still being closed when the last part is stored.
func TestMessagesOfADownload(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		messages := countMessages(b)
		sys := b.Node()
		Settle(100 * time.Millisecond)
		messages.take()
		b.Create(sys, b.Spec("a"), true)
		Settle(100 * time.Millisecond)
		if n, counts := messages.take(); n > 16 {
			t.Errorf("%d messages: %v", n, counts)
		}
		b.Want(sys, "a", transfer.PhaseCompleted)
	})
}

// TestMessagesOfADeath limits the messages from the death of one of three nodes until that node's
// only transfer runs again.
func TestMessagesOfADeath(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 0, func(c *Cluster) {
		messages := countMessages(c.Bubble)
		for _, name := range []string{"n1", "n2", "n3"} {
			c.Start(name)
		}
		c.Slow()
		c.Create(c.Any(0), c.Spec("a", OneConnection), true)
		Settle(time.Second)
		c.crashUnnoticed(c.Get(c.Any(0), "a").Node, true)
		Settle(0)
		messages.take()
		c.announceTopology()
		Settle(200 * time.Millisecond)
		if n, counts := messages.take(); n > 30 {
			t.Errorf("%d messages: %v", n, counts)
		}
		c.Want(c.Any(0), "a", transfer.PhaseRunning)
	})
}
