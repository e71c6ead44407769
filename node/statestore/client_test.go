package statestore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"

	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

const latency = 100 * time.Millisecond

func clientWith(t testing.TB, hook func(storagetest.Call) storagetest.Fault) *Client {
	return NewClient(storagetest.NewFaults(t, hook).Records(storagetest.NewMemory()))
}

func TestClientKeepsTheContract(t *testing.T) {
	storagetest.Records(t, func(*testing.T) storage.RecordStore { return NewClient(storagetest.NewMemory()) })
}

// createAll creates n records concurrently, and repeats each write until it succeeds.
func createAll(ctx context.Context, c *Client, prefix string, n int) (took time.Duration) {
	began := time.Now()
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			for {
				if _, err := c.Create(ctx, fmt.Sprint(prefix, i), nil); err == nil {
					return
				}
			}
		})
	}
	all.Wait()
	return time.Since(began)
}

// TestClientFollowsThrottling sends a backlog to a store that accepts 100 requests per second.
func TestClientFollowsThrottling(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refused atomic.Int32
		accepted := rate.NewLimiter(100, 100)
		c := clientWith(t, func(storagetest.Call) storagetest.Fault {
			if accepted.Allow() {
				return storagetest.Fault{Delay: latency}
			}
			refused.Add(1)
			return storagetest.Fault{Kind: storage.ErrUnavailable, Delay: latency}
		})
		backlog := make(chan time.Duration)
		go func() {
			backlog <- createAll(storage.WithPriority(t.Context(), storage.PriorityCreate), c, "list", 3000)
		}()
		time.Sleep(10 * time.Second)
		if !c.Congested() {
			t.Error("a backlog is not reported")
		}
		for p, limit := range map[storage.Priority]time.Duration{
			storage.PriorityLease: time.Second, storage.PriorityNormal: 2 * time.Second,
			storage.PriorityProgress: 2 * time.Second, storage.PriorityBackground: 3 * time.Second,
		} {
			if took := createAll(storage.WithPriority(t.Context(), p), c, fmt.Sprint("p", p), 1); took > limit {
				t.Errorf("a write of priority %d took %v behind the backlog", p, took)
			}
		}
		if took := <-backlog; took > 40*time.Second || refused.Load() > 1500 {
			t.Errorf("the backlog took %v, with %d refusals", took, refused.Load())
		}
		accepted.SetLimit(rate.Inf)
		createAll(t.Context(), c, "recovering", 6000)
		if took := createAll(t.Context(), c, "recovered", 100); took > latency {
			t.Errorf("100 writes took %v after the throttling has ended", took)
		}
		time.Sleep(congestionMemory)
		if c.Congested() {
			t.Error("a backlog is reported after its end")
		}
	})
}

func TestHandoverPassesNormalRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &limiter{limit: 1, active: 1}
		order := ""
		for _, name := range "nnnhhh" {
			p := map[rune]storage.Priority{'n': storage.PriorityNormal, 'h': storage.PriorityHandover}[name]
			go func() {
				if _, err := l.acquire(t.Context(), p); err == nil {
					order += string(name)
					l.release()
				}
			}()
			synctest.Wait()
		}
		l.release()
		synctest.Wait()
		if order != "hnhnhn" {
			t.Errorf("the order is %s, want hnhnhn", order)
		}
	})
}

func TestClientServesHigherPrioritiesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clientWith(t, func(storagetest.Call) storagetest.Fault { return storagetest.Fault{Delay: latency} })
		var all sync.WaitGroup
		all.Go(func() {
			createAll(storage.WithPriority(t.Context(), storage.PriorityBackground), c, "background", 4*maxConcurrency)
		})
		synctest.Wait()
		if took := createAll(storage.WithPriority(t.Context(), storage.PriorityLease), c, "lease", 1); took != latency {
			t.Errorf("a lease took %v", took)
		}
		if took := createAll(t.Context(), c, "normal", 10); took > 2*latency {
			t.Errorf("normal writes took %v", took)
		}
		all.Wait()
	})
}

func TestClientRepeatsOnlyRefusedWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for kind, want := range map[storage.Kind]int{storage.ErrUnavailable: maxAttempts, storage.ErrUnknown: 1, storage.ErrDenied: 1} {
			attempts := 0
			c := clientWith(t, func(storagetest.Call) storagetest.Fault {
				attempts++
				return storagetest.Fault{Kind: kind}
			})
			if _, err := c.Create(t.Context(), "k", nil); storage.KindOf(err) != kind || attempts != want {
				t.Errorf("%s: %d attempts, %v", kind, attempts, err)
			}
		}
	})
}

// TestClientDropsStaleWrites checks that a write is not retried once its precondition no longer
// holds.
func TestClientDropsStaleWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stale error
		c := clientWith(t, func(storagetest.Call) storagetest.Fault {
			if stale != nil {
				t.Error("a stale write was sent")
			}
			stale = errors.New("the lease is late")
			return storagetest.Refused()
		})
		if _, err := c.Create(storage.WithPrecondition(t.Context(), func() error { return stale }), "k", nil); !errors.Is(err, stale) {
			t.Error(err)
		}
	})
}

func TestCanceledRequestsFreeTheirSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clientWith(t, func(storagetest.Call) storagetest.Fault { return storagetest.Fault{Delay: latency} })
		ctx, cancel := context.WithTimeout(t.Context(), latency)
		defer cancel()
		var all sync.WaitGroup
		for range 3 * maxConcurrency {
			all.Go(func() { _, _ = c.Get(ctx, "k") })
		}
		all.Wait()
		if c.slots.active != 0 || c.slots.limit != maxConcurrency {
			t.Errorf("%d slots in use, limit %v", c.slots.active, c.slots.limit)
		}
	})
}

func TestStartWaitsForTheStore(t *testing.T) {
	for name, tc := range map[string]struct {
		kind storage.Kind
		want errcode.Code
	}{
		"unavailable": {kind: storage.ErrUnavailable},
		"no response": {kind: storage.ErrUnknown},
		"denied":      {storage.ErrDenied, errcode.StoreDenied},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				back := time.Now().Add(time.Minute)
				c := clientWith(t, func(call storagetest.Call) storagetest.Fault {
					if call.Op != storagetest.OpGet && time.Now().Before(back) {
						return storagetest.Fault{Kind: tc.kind}
					}
					return storagetest.Fault{}
				})
				err := Await(t.Context(), slog.New(slog.DiscardHandler), func() error { return CheckReliable(t.Context(), c) })
				if (tc.want == "" && (err != nil || time.Since(back) > 10*time.Second)) || (tc.want != "" && !errors.Is(err, &errcode.Error{Code: tc.want})) {
					t.Errorf("%v, %v after the outage", err, time.Since(back))
				}
			})
		})
	}
}

func TestProbeTakesFewRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clientWith(t, func(storagetest.Call) storagetest.Fault { return storagetest.Fault{Delay: latency} })
		began := time.Now()
		if err := CheckReliable(t.Context(), c); err != nil || time.Since(began) > 8*latency {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}
