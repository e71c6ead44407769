package fetch

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/outflow"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/hostlimit"
)

// sendTimes describes one request for a part: how long it waits before it starts, takes to send, and takes to be
// confirmed.
type sendTimes struct{ queued, sending, confirming time.Duration }

// timedStore is a store whose parts take time to arrive, and pass a host limiter.
type timedStore struct {
	backend.PartWriter
	gates   *hostgate.Gates
	inOrder bool
	// times is called with the part's number and the number of its earlier requests.
	times func(part, earlier int) sendTimes

	mu       sync.Mutex
	requests map[int]int
	resent   int
}

func (s *timedStore) Limits() backend.Limits {
	limits := s.PartWriter.Limits()
	limits.InOrder = s.inOrder
	return limits
}

func (s *timedStore) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	sink, err := s.PartWriter.OpenPart(ctx, up, number, offset, size)
	return &timedSink{PartSink: sink, store: s, number: number}, err
}

func (s *timedStore) enter(ctx context.Context) (context.Context, *hostgate.Pass, error) {
	ctx = s.gates.Context(ctx, hostgate.Call{Host: "s3://bucket", Writes: true})
	pass, err := hostgate.Enter(ctx, hostgate.Request{})
	return ctx, pass, err
}

func (s *timedStore) next(part int) sendTimes {
	s.mu.Lock()
	defer s.mu.Unlock()
	earlier := s.requests[part]
	s.requests[part]++
	s.resent += min(earlier, 1)
	return s.times(part, earlier)
}

type timedSink struct {
	backend.PartSink
	store  *timedStore
	number int
}

func (s *timedSink) Commit(ctx context.Context) (backend.Part, error) {
	const steps = 64
	times := s.store.next(s.number)
	if err := retry.Sleep(ctx, times.queued); err != nil {
		return backend.Part{}, err
	}
	ctx, pass, err := s.store.enter(ctx)
	if err != nil {
		return backend.Part{}, err
	}
	defer pass.Leave()
	flow := outflow.Begin(ctx, s.Len())
	defer flow.End(false)
	for range steps {
		if err := retry.Sleep(ctx, times.sending/steps); err != nil {
			return backend.Part{}, err
		}
		flow.Add(s.Len() / steps)
	}
	if err := retry.Sleep(ctx, times.confirming); err != nil {
		return backend.Part{}, err
	}
	return s.PartSink.Commit(ctx)
}

func TestSlowPartIsSentAgain(t *testing.T) {
	usual := sendTimes{sending: time.Second}
	crawls := sendTimes{sending: 100 * time.Second}
	third := func(times sendTimes) func(int, int) sendTimes {
		return func(part, earlier int) sendTimes {
			if part == 3 && earlier == 0 {
				return times
			}
			return usual
		}
	}
	afterFirst := func(times sendTimes) func(int, int) sendTimes {
		return func(part, _ int) sendTimes {
			if part == 1 {
				return usual
			}
			return times
		}
	}
	tests := map[string]struct {
		times   func(part, earlier int) sendTimes
		prepare func(*rig, *timedStore)
		want    int
		// within, if not 0, is the longest that the upload may take.
		within time.Duration
	}{
		"slow":            {times: third(crawls), want: 1, within: 3 * time.Second},
		"stalled":         {times: third(sendTimes{sending: 100 * time.Hour}), want: 1, within: 3 * time.Second},
		"never confirmed": {times: third(sendTimes{sending: time.Second, confirming: time.Hour}), want: 1, within: 11 * time.Second},
		"parts in order": {
			times: third(crawls), want: 1, within: 12 * time.Second,
			prepare: func(_ *rig, s *timedStore) { s.inOrder = true },
		},
		"budget of requests": {times: afterFirst(crawls), want: freeResends},
		"budget of bytes":    {times: afterFirst(sendTimes{sending: time.Second, confirming: time.Minute}), want: 1},

		"all alike":          {times: third(usual)},
		"all slow":           {times: func(int, int) sendTimes { return crawls }},
		"three times slower": {times: third(sendTimes{sending: 3 * time.Second})},
		"confirmed slowly":   {times: third(sendTimes{sending: time.Second, confirming: 5 * time.Second})},
		"waits to start":     {times: third(sendTimes{queued: time.Minute, sending: time.Second})},
		"rate limit":         {times: third(crawls), prepare: func(r *rig, _ *timedStore) { r.run.Limit(1 << 30) }},
		"after a refusal": {
			times: third(sendTimes{sending: 30 * time.Second}),
			prepare: func(r *rig, s *timedStore) {
				_, pass, _ := s.enter(r.run.Context())
				pass.Report(hostlimit.Unavailable)
				pass.Leave()
			},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 10, true)
				store := &timedStore{PartWriter: r.objects, gates: hostgate.New(), times: test.times, requests: map[int]int{}}
				r.store = store
				if test.prepare != nil {
					test.prepare(r, store)
				}
				began := time.Now()
				r.fetch()
				if took := time.Since(began); test.within > 0 && took > test.within {
					t.Errorf("it took %v, want at most %v", took, test.within)
				}
				if counted := int(r.run.Job.Repeats()); store.resent != test.want || counted != test.want {
					t.Errorf("%d parts were sent again and %d counted, want %d", store.resent, counted, test.want)
				}
				if err := r.stored(); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}
