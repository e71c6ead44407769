package transferactor_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestOffline disconnects the network during a transfer. No retry is spent, no actor runs
// meanwhile, and the transfer resumes automatically, even after a death of the node.
func TestOffline(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, killed := range map[string]bool{"alive": false, "killed": true} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 4, func(b *systemtest.Bubble) {
				var down atomic.Bool
				b.Source.Script = func(n int, _ backend.Request) actorstest.Answer {
					switch {
					case down.Load():
						return systemtest.Refusing(errcode.Offline, 0)
					case n == 1:
						down.Store(true)
						return actorstest.Answer{Cut: 2 * systemtest.PartSize}
					}
					return actorstest.Answer{}
				}
				b.Config = systemtest.RareRenewals
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) {
					s.Retries = 1
					s.Connections = 1
				}), true)
				systemtest.Settle(time.Duration(speedtest.Size(24, 2)) * time.Hour)
				view := b.Want(sys, "a", transfer.PhasePaused)
				if !slices.Equal(view.State.Pauses, []transfer.PauseReason{transfer.PauseNoNetwork}) || view.State.Failures > 1 {
					b.Errorf("paused because %v with %d failures", view.State.Pauses, view.State.Failures)
				}
				if n := systemtest.TransferActors(sys); n > 0 {
					b.Errorf("%d actors while there is no network", n)
				}
				if killed {
					sys.Abandon()
					sys = b.Node()
					systemtest.Settle(time.Second)
					b.Want(sys, "a", transfer.PhasePaused)
				}
				down.Store(false)
				systemtest.Settle(time.Minute + time.Second)
				b.Want(sys, "a", transfer.PhaseCompleted)
				b.CheckResult("a")
			})
		})
	}
}

// TestOfflineAndPaused pauses an offline transfer. It stays paused until its user resumes it.
func TestOfflineAndPaused(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		var down atomic.Bool
		down.Store(true)
		b.Source.Script = func(int, backend.Request) actorstest.Answer {
			if down.Load() {
				return systemtest.Refusing(errcode.Offline, 0)
			}
			return actorstest.Answer{}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		systemtest.Settle(time.Second)
		view := b.Command(sys, "a", transfer.Pause{})
		if len(view.State.Pauses) != 2 {
			b.Errorf("paused because %v", view.State.Pauses)
		}
		down.Store(false)
		systemtest.Settle(time.Hour)
		b.Want(sys, "a", transfer.PhasePaused)
		b.Command(sys, "a", transfer.Resume{})
		b.Completed(sys, "a")
	})
}

// TestAttentionExpires checks that a transfer that gets no attention fails at its deadline, even
// after a death of the node.
func TestAttentionExpires(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 2, func(b *systemtest.Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return systemtest.Refusing(errcode.Status, 403) }
		b.Config = systemtest.RareRenewals
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) {
			s.Recoverable = []int{403}
			s.AttentionTTL = 24 * time.Hour
		}), true)
		systemtest.Settle(23 * time.Hour)
		b.Want(sys, "a", transfer.PhasePaused)
		_, reasons, err := sys.Explain(b.Context(), "a")
		if err != nil || !strings.Contains(strings.Join(reasons, " "), "unless it is resumed") {
			b.Errorf("explained by %q, %v", reasons, err)
		}
		sys.Abandon()
		sys = b.Node()
		systemtest.Settle(30 * time.Minute)
		b.Want(sys, "a", transfer.PhasePaused)
		systemtest.Settle(time.Hour)
		view := b.Want(sys, "a", transfer.PhaseFailed)
		b.Code(view.State.Err, errcode.Attention)
	})
}

// fakeResolver returns scripted responses and records its requests.
type fakeResolver struct {
	mu     sync.Mutex
	ids    []string
	bodies []string
	answer func(n int) (webhook.Resolution, error)
}

func (r *fakeResolver) Resolve(_ context.Context, question webhook.Delivery) (webhook.Resolution, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if question.Secret != "whsec_c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0" {
		return webhook.Resolution{}, errors.New("not signed as it should be")
	}
	r.ids = append(r.ids, question.ID)
	r.bodies = append(r.bodies, string(question.Body))
	return r.answer(len(r.ids))
}

func (r *fakeResolver) asked() (ids, bodies []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.ids), slices.Clone(r.bodies)
}

// TestResolver replaces an expired URL without user action. The resolver's first responses do not
// help, and it is not called in a tight loop.
func TestResolver(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 4, func(b *systemtest.Bubble) {
		fresh := "https://origin.example/a?token=SECRET"
		stale := "https://origin.example/stale"
		bad := "ftp://nowhere/"
		headers := []place.Header{{Name: "x-key", Value: "1"}}
		resolver := &fakeResolver{answer: func(n int) (webhook.Resolution, error) {
			switch n {
			case 1:
				return webhook.Resolution{}, errors.New("no answer")
			case 2:
				return webhook.Resolution{}, nil
			case 3:
				return webhook.Resolution{Found: true, URL: &bad}, nil
			case 4:
				return webhook.Resolution{Found: true, URL: &stale}, nil
			}
			return webhook.Resolution{Found: true, URL: &fresh, Headers: &headers}, nil
		}}
		b.Config = func(c *actors.Config) { c.Resolver = resolver }
		b.Source.Script = func(n int, r backend.Request) actorstest.Answer {
			switch {
			case n == 1:
				return actorstest.Answer{Cut: 2 * systemtest.PartSize}
			case r.URL != fresh:
				return systemtest.Refusing(errcode.Status, 403)
			}
			return actorstest.Answer{}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) {
			s.Recoverable = []int{403}
			s.Connections = 1
			s.Resolver = request.Webhook{URL: "https://resolver.example/", Secret: "whsec_c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0"}
		}), true)
		systemtest.Settle(30 * time.Second)
		b.Want(sys, "a", transfer.PhasePaused)
		if n := systemtest.TransferActors(sys); n > 0 {
			b.Errorf("%d actors between two questions", n)
		}
		sys.Abandon()
		sys = b.Node()
		view := b.Completed(sys, "a")
		if view.State.Restarts > 0 || !view.State.AttentionDeadline.IsZero() {
			b.Errorf("%d restarts, deadline %v", view.State.Restarts, view.State.AttentionDeadline)
		}
		ids, bodies := resolver.asked()
		if len(ids) != 5 || len(slices.Compact(slices.Sorted(slices.Values(ids)))) != 5 {
			b.Errorf("asked with the ids %q", ids)
		}
		if !strings.Contains(bodies[0], `"statusCode":403`) || strings.Contains(strings.Join(bodies, ""), "SECRET") {
			b.Errorf("asked %s", bodies)
		}
		last := b.Source.Requests()[len(b.Source.Requests())-1]
		if len(last.Headers) != 1 || last.Headers[0].Name != "X-Key" {
			b.Errorf("asked with %v", last.Headers)
		}
	})
}

// TestHistoryOfAttempts checks that a transfer records the requests that opened its source, up to a
// limit.
func TestHistoryOfAttempts(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		b.Source.Script = func(n int, _ backend.Request) actorstest.Answer {
			if n <= 20 {
				return systemtest.Refusing(errcode.StatusRetry, 503)
			}
			return actorstest.Answer{}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) {
			s.Source.Place = place.Of("https://origin.example/a?SECRET")
			s.Retries = 50
		}), true)
		view := b.Completed(sys, "a")
		history := view.State.History
		if len(history) != 16 || history[15].Status != 206 || history[15].Err != nil || history[14].Status != 503 {
			b.Fatalf("remembered: %+v", history)
		}
		for _, a := range history {
			if a.Node != "n1" || a.URL != "https://origin.example/a" || a.Time.IsZero() {
				b.Errorf("remembered: %+v", a)
			}
		}
	})
}

// TestManyDueAtOnce: transfers with the same start time do not all become actors together, and all
// of them run.
func TestManyDueAtOnce(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		const slots, many = 2, 40
		b.Config = func(c *actors.Config) {
			c.Slots = slots
			c.Records = storagetest.NewFaults(t, func(storagetest.Call) storagetest.Fault {
				return storagetest.Fault{Delay: 10 * time.Millisecond}
			}).Records(c.Records)
		}
		sys := b.Node()
		start := time.Now().Add(time.Minute)
		var ids []string
		for i := 0; len(ids) < many; i++ {
			if id := fmt.Sprint("t", i); record.ShardOf(id) == 0 {
				ids = append(ids, id)
				b.Create(sys, b.Spec(id, func(s *request.Spec) { s.Start = start }), true)
			}
		}
		systemtest.Settle(time.Until(start))
		most := 0
		for range 500 {
			most = max(most, systemtest.TransferActors(sys))
			systemtest.Settle(10 * time.Millisecond)
		}
		if most > many/4 {
			t.Errorf("%d actors at a time", most)
		}
		for _, id := range ids {
			b.Want(sys, id, transfer.PhaseCompleted)
		}
	})
}
