package hostgate

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/speedtest"
	"godwit/transfer/hostlimit"
)

// server is a host in virtual time.
type server struct {
	latency time.Duration
	// serves decides about a request. It is called with the lock held.
	serves  func(file int) bool
	refusal int
	// attempts is how often a client requests a file, or 0 for 100.
	attempts int
	// mayRepeat makes the client ask the gate about each 403.
	mayRepeat bool

	mu                      sync.Mutex
	requests, refused, busy int
}

func (s *server) get(ctx context.Context, file int) bool {
	served := false
	RepeatForbidden(ctx, Reading, func() (*Pass, int) {
		pass, status := s.send(ctx, file)
		served = status == http.StatusOK
		if !s.mayRepeat {
			return nil, status
		}
		return pass, status
	})
	return served
}

func (s *server) send(ctx context.Context, file int) (*Pass, int) {
	pass, err := Enter(ctx, Request{Subject: strconv.Itoa(file)})
	if err != nil {
		return nil, 0
	}
	s.mu.Lock()
	status := http.StatusOK
	s.requests++
	if !s.serves(file) {
		status = s.refusal
		s.refused++
	}
	s.busy++
	jitter := time.Duration(s.requests * s.requests % 9973) // so that no scheduler decides the order of events
	s.mu.Unlock()
	time.Sleep(s.latency - jitter)
	s.mu.Lock()
	s.busy--
	s.mu.Unlock()
	pass.Respond(ctx, &http.Response{StatusCode: status, Body: http.NoBody}, 0)
	return pass, status
}

// fetch gets files with 32 workers for each context, which repeat a refused request almost at once.
func (s *server) fetch(files int, clients ...context.Context) time.Duration {
	began := time.Now()
	var next atomic.Int64
	var workers sync.WaitGroup
	for i, ctx := range slices.Repeat(clients, 32) {
		workers.Go(func() {
			time.Sleep(time.Duration(i) * 10007)
			for file := int(next.Add(1)); file <= files; file = int(next.Add(1)) {
				for attempt := 1; !s.get(ctx, file) && attempt < cmp.Or(s.attempts, 100); attempt++ {
					time.Sleep(10 * time.Millisecond)
				}
			}
		})
	}
	workers.Wait()
	return time.Since(began)
}

func tokenBucket(rate, burst float64) func(int) bool {
	tokens := burst
	last := time.Now()
	return func(int) bool {
		tokens = min(tokens+rate*time.Since(last).Seconds(), burst)
		last = time.Now()
		if tokens < 1 {
			return false
		}
		tokens--
		return true
	}
}

func fixedWindow(rate int) func(int) bool {
	counts := map[int64]int{}
	return func(int) bool {
		counts[time.Now().Unix()]++
		return counts[time.Now().Unix()] <= rate
	}
}

// slidingWindow also counts the requests that it refuses.
func slidingWindow(rate int) func(int) bool {
	var times []time.Time
	return func(int) bool {
		times = append(times, time.Now())
		return len(times) <= rate || time.Since(times[len(times)-1-rate]) >= time.Second
	}
}

func TestServerThatAllowsTwentyRequestsPerSecond(t *testing.T) {
	speedtest.Slow(t)
	const files, least = 600, 29 * time.Second
	for kind, limit := range map[string]func() func(int) bool{
		"token bucket":   func() func(int) bool { return tokenBucket(20, 20) },
		"small bucket":   func() func(int) bool { return tokenBucket(20, 3) },
		"fixed window":   func() func(int) bool { return fixedWindow(20) },
		"sliding window": func() func(int) bool { return slidingWindow(20) },
	} {
		for _, statedRates := range [][]float64{{0}, {0, 0, 0}, {20}, {7, 7, 6}} {
			for _, latency := range []time.Duration{time.Millisecond, 200 * time.Millisecond} {
				t.Run(fmt.Sprint(kind, statedRates, latency), inBubble(func(t *testing.T) {
					var nodes []context.Context
					for _, rate := range statedRates {
						gates := withShare(Share{Connections: 32 / len(statedRates), RequestRate: rate})
						nodes = append(nodes, gates.Context(t.Context(), read))
					}
					s := &server{latency: latency, serves: limit(), refusal: http.StatusTooManyRequests}
					took := s.fetch(files, nodes...)
					percent := 20
					if statedRates[0] > 0 {
						percent = 1
					}
					s.expect(t, took, least*3/2, percent)
				}))
			}
		}
	}
}

func (s *server) expect(t *testing.T, took, longest time.Duration, percent int) {
	t.Helper()
	t.Logf("%d of %d requests were refused in %v", s.refused, s.requests, took.Round(time.Millisecond))
	if took > longest || s.refused*100 > s.requests*percent {
		t.Errorf("want at most %d %% in %v", percent, longest)
	}
}

func TestLearning(t *testing.T) {
	speedtest.Slow(t)
	const latency = 50 * time.Millisecond // 640 files take a second
	for name, tc := range map[string]struct {
		setUp   func(*server)
		files   int
		longest time.Duration
		percent int
	}{
		"healthy": {
			func(s *server) { s.serves = func(int) bool { return true } },
			640, time.Second + 3*latency, 0,
		},
		"healthy, with long requests": {
			func(s *server) {
				s.serves = func(int) bool { return true }
				s.latency = time.Minute
			},
			32, time.Minute + 500*time.Millisecond, 0,
		},
		"one broken file": {
			func(s *server) {
				s.serves = func(file int) bool { return file != 1 }
				s.attempts = 15
			},
			640, 1200 * time.Millisecond, 3,
		},
		"every third file is forbidden": {
			func(s *server) {
				s.serves = func(file int) bool { return file%3 != 0 }
				s.refusal = http.StatusForbidden
				s.attempts = 1
			},
			3200, 14 * time.Second, 34,
		},
		"rare failures": {
			func(s *server) { s.serves = func(int) bool { return s.requests%50 != 0 } },
			3200, 5500 * time.Millisecond, 2,
		},
		"outage of ten seconds": {
			func(s *server) {
				back := time.Now().Add(10 * time.Second)
				s.serves = func(int) bool { return time.Now().After(back) }
			},
			3200, 26 * time.Second, 1, // the fifth probe is sent after 15.5 s
		},
		"ten per second without a burst": {
			func(s *server) { s.serves = tokenBucket(10, 1) },
			300, 45 * time.Second, 20,
		},
		"one per second": {
			func(s *server) { s.serves = tokenBucket(1, 1) },
			200, 300 * time.Second, 33,
		},
		"403 beyond a rate": {
			func(s *server) {
				s.serves = slidingWindow(15)
				s.refusal = http.StatusForbidden
			},
			450, 45 * time.Second, 20,
		},
		"four connections": {
			func(s *server) { s.serves = func(int) bool { return s.busy < 4 } },
			2400, 45 * time.Second, 20,
		},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			s := &server{latency: latency, refusal: http.StatusServiceUnavailable}
			tc.setUp(s)
			took := s.fetch(tc.files, New().Context(t.Context(), read))
			s.expect(t, took, tc.longest, tc.percent)
		}))
	}
}

func TestRefusalsOfOneLoginDoNotSlowAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := New()
		limited := &server{latency: time.Millisecond, serves: tokenBucket(2, 1), refusal: http.StatusTooManyRequests}
		var first sync.WaitGroup
		defer first.Wait()
		first.Go(func() { limited.fetch(60, gates.Context(t.Context(), read)) })
		time.Sleep(5 * time.Second)

		free := &server{latency: 50 * time.Millisecond, serves: func(int) bool { return true }}
		took := free.fetch(640, gates.Context(t.Context(), Call{Host: host, Login: Login{Namespace: "ml"}}))
		free.expect(t, took, 1200*time.Millisecond, 0)
		u := gates.Usage()[0]
		if u.Refusals == 0 || u.Logins[0].Learned.RequestRate == 0 || u.Logins[1].Learned != (hostlimit.Limits{}) {
			t.Errorf("got %+v, want refusals, and learned limits for the first login only", u)
		}
	})
}
