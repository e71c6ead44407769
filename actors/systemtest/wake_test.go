package systemtest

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
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func refusing(code errcode.Code, status int) actorstest.Answer {
	return actorstest.Answer{Err: &errcode.Error{Code: code, Status: status, Message: "for a test"}}
}

// TestOffline disconnects the network during a transfer. No retry is spent, no actor runs
// meanwhile, and the transfer resumes automatically, even after a death of the node.
func TestOffline(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, killed := range map[string]bool{"alive": false, "killed": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 4, func(b *bubble) {
				var down atomic.Bool
				b.source.Script = func(n int, _ backend.Request) actorstest.Answer {
					switch {
					case down.Load():
						return refusing(errcode.Offline, 0)
					case n == 1:
						down.Store(true)
						return actorstest.Answer{Cut: 2 * partSize}
					}
					return actorstest.Answer{}
				}
				b.config = rareRenewals
				sys := b.node()
				b.create(sys, b.spec("a", func(s *request.Spec) {
					s.Retries = 1
					s.Connections = 1
				}), true)
				settle(time.Duration(speedtest.Size(24, 2)) * time.Hour)
				snap := b.want(sys, "a", transfer.PhasePaused)
				if !slices.Equal(snap.State.Pauses, []transfer.PauseReason{transfer.PauseNoNetwork}) || snap.State.Failures > 1 {
					b.Errorf("paused because %v with %d failures", snap.State.Pauses, snap.State.Failures)
				}
				if n := transferActors(sys); n > 0 {
					b.Errorf("%d actors while there is no network", n)
				}
				if killed {
					sys.Abandon()
					sys = b.node()
					settle(time.Second)
					b.want(sys, "a", transfer.PhasePaused)
				}
				down.Store(false)
				settle(time.Minute + time.Second)
				b.want(sys, "a", transfer.PhaseCompleted)
				b.checkResult("a")
			})
		})
	}
}

// TestOfflineAndPaused pauses an offline transfer. It stays paused until its user resumes it.
func TestOfflineAndPaused(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		var down atomic.Bool
		down.Store(true)
		b.source.Script = func(int, backend.Request) actorstest.Answer {
			if down.Load() {
				return refusing(errcode.Offline, 0)
			}
			return actorstest.Answer{}
		}
		sys := b.node()
		b.create(sys, b.spec("a"), true)
		settle(time.Second)
		snap := b.command(sys, "a", transfer.Pause{})
		if len(snap.State.Pauses) != 2 {
			b.Errorf("paused because %v", snap.State.Pauses)
		}
		down.Store(false)
		settle(time.Hour)
		b.want(sys, "a", transfer.PhasePaused)
		b.command(sys, "a", transfer.Resume{})
		b.completed(sys, "a")
	})
}

// TestAttentionExpires checks that a transfer that gets no attention fails at its deadline, even
// after a death of the node.
func TestAttentionExpires(t *testing.T) {
	t.Parallel()
	inBubble(t, 2, func(b *bubble) {
		b.source.Script = func(int, backend.Request) actorstest.Answer { return refusing(errcode.Status, 403) }
		b.config = rareRenewals
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) {
			s.Recoverable = []int{403}
			s.AttentionTTL = 24 * time.Hour
		}), true)
		settle(23 * time.Hour)
		b.want(sys, "a", transfer.PhasePaused)
		_, reasons, err := sys.Explain(b.Context(), "a")
		if err != nil || !strings.Contains(strings.Join(reasons, " "), "unless it is resumed") {
			b.Errorf("explained by %q, %v", reasons, err)
		}
		sys.Abandon()
		sys = b.node()
		settle(30 * time.Minute)
		b.want(sys, "a", transfer.PhasePaused)
		settle(time.Hour)
		snap := b.want(sys, "a", transfer.PhaseFailed)
		b.code(snap.State.Err, errcode.Attention)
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
	inBubble(t, 4, func(b *bubble) {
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
		b.config = func(c *actors.Config) { c.Resolver = resolver }
		b.source.Script = func(n int, r backend.Request) actorstest.Answer {
			switch {
			case n == 1:
				return actorstest.Answer{Cut: 2 * partSize}
			case r.URL != fresh:
				return refusing(errcode.Status, 403)
			}
			return actorstest.Answer{}
		}
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) {
			s.Recoverable = []int{403}
			s.Connections = 1
			s.Resolver = request.Webhook{URL: "https://resolver.example/", Secret: "whsec_c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0"}
		}), true)
		settle(30 * time.Second)
		b.want(sys, "a", transfer.PhasePaused)
		if n := transferActors(sys); n > 0 {
			b.Errorf("%d actors between two questions", n)
		}
		sys.Abandon()
		sys = b.node()
		snap := b.completed(sys, "a")
		if snap.State.Restarts > 0 || !snap.State.AttentionDeadline.IsZero() {
			b.Errorf("%d restarts, deadline %v", snap.State.Restarts, snap.State.AttentionDeadline)
		}
		ids, bodies := resolver.asked()
		if len(ids) != 5 || len(slices.Compact(slices.Sorted(slices.Values(ids)))) != 5 {
			b.Errorf("asked with the ids %q", ids)
		}
		if !strings.Contains(bodies[0], `"statusCode":403`) || strings.Contains(strings.Join(bodies, ""), "SECRET") {
			b.Errorf("asked %s", bodies)
		}
		last := b.source.Requests()[len(b.source.Requests())-1]
		if len(last.Headers) != 1 || last.Headers[0].Name != "X-Key" {
			b.Errorf("asked with %v", last.Headers)
		}
	})
}

// TestHistoryOfAttempts checks that a transfer records the requests that opened its source, up to a
// limit.
func TestHistoryOfAttempts(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.source.Script = func(n int, _ backend.Request) actorstest.Answer {
			if n <= 20 {
				return refusing(errcode.StatusRetry, 503)
			}
			return actorstest.Answer{}
		}
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) {
			s.Source.Place = place.Of("https://origin.example/a?SECRET")
			s.Retries = 50
		}), true)
		snap := b.completed(sys, "a")
		history := snap.State.History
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
	inBubble(t, 1, func(b *bubble) {
		const slots, many = 2, 40
		b.config = func(c *actors.Config) {
			c.Slots = slots
			c.Records = (&storagetest.Faults{Hook: func(storagetest.Call) storagetest.Fault {
				return storagetest.Fault{Delay: 10 * time.Millisecond}
			}}).Records(c.Records)
		}
		sys := b.node()
		start := time.Now().Add(time.Minute)
		var ids []string
		for i := 0; len(ids) < many; i++ {
			if id := fmt.Sprint("t", i); record.ShardOf(id) == 0 {
				ids = append(ids, id)
				b.create(sys, b.spec(id, func(s *request.Spec) { s.Start = start }), true)
			}
		}
		settle(time.Until(start))
		most := 0
		for range 500 {
			most = max(most, transferActors(sys))
			settle(10 * time.Millisecond)
		}
		if most > many/4 {
			t.Errorf("%d actors at a time", most)
		}
		for _, id := range ids {
			b.want(sys, id, transfer.PhaseCompleted)
		}
	})
}
