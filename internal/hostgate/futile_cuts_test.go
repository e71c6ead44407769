package hostgate

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

// list downloads files in virtual time as a command does: 32 at a time, the oldest first, with backoff after a refusal.
type list struct {
	files, status int
	retryAfter    time.Duration
	// serves decides about a request. It is called with the lock held.
	serves func(file int) bool

	mu     sync.Mutex
	random *rand.Rand
	// next is the first file without an attempt. retries has the files whose backoff is over.
	next            int
	retries         []int
	failures        map[int]int
	served, refused int
}

// run returns how long it takes until so many files are served. It gives up after 20 minutes.
func (l *list) run(t *testing.T, files int) time.Duration {
	l.random = rand.New(rand.NewPCG(1, 2))
	l.failures = map[int]int{}
	began := time.Now()
	ctx, cancel := context.WithTimeout(withShare(Share{Connections: 32}).Context(t.Context(), read), 20*time.Minute)
	defer cancel()
	var workers sync.WaitGroup
	for i := range 32 {
		workers.Go(func() {
			time.Sleep(time.Duration(i) * 10007)
			for ctx.Err() == nil {
				if file, ok := l.take(); !ok {
					time.Sleep(100 * time.Millisecond)
				} else if l.attempt(ctx, file) >= files {
					cancel()
				}
			}
		})
	}
	workers.Wait()
	t.Logf("%d files with %d refusals in %v", l.served, l.refused, time.Since(began).Round(time.Second))
	return time.Since(began)
}

func (l *list) take() (file int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.retries) > 0 {
		slices.Sort(l.retries)
		file = l.retries[0]
		l.retries = l.retries[1:]
		return file, true
	}
	l.next++
	return l.next, l.next <= l.files
}

// attempt requests a file, and returns how many files have been served.
func (l *list) attempt(ctx context.Context, file int) int {
	status := 0
	RepeatForbidden(ctx, Reading, func() (pass *Pass, _ int) {
		pass, status = l.send(ctx, file)
		return pass, status
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if status != http.StatusOK {
		l.failures[file]++
		time.AfterFunc(max(l.retryAfter, errcode.Backoff(l.failures[file], l.random.Float64())), func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.retries = append(l.retries, file)
		})
	}
	return l.served
}

func (l *list) send(ctx context.Context, file int) (*Pass, int) {
	pass, err := Enter(ctx, Request{Subject: strconv.Itoa(file)})
	if err != nil {
		return nil, 0
	}
	l.mu.Lock()
	status := http.StatusOK
	var retryAfter time.Duration
	if l.serves(file) {
		l.served++
	} else {
		status = l.status
		retryAfter = l.retryAfter
		l.refused++
	}
	latency := 50*time.Millisecond + time.Duration(l.random.Int64N(int64(5*time.Millisecond)))
	l.mu.Unlock()
	time.Sleep(latency)
	pass.Respond(ctx, &http.Response{StatusCode: status, Body: http.NoBody}, retryAfter)
	return pass, status
}

func refusesOnce(every int) func(int) bool {
	seen := map[int]bool{}
	return func(file int) bool {
		defer func() { seen[file] = true }()
		return file%every != 0 || seen[file]
	}
}

func refusesAlways(every int) func(int) bool {
	return func(file int) bool { return file%every != 0 }
}

func refusesAtRandom(share float64) func(int) bool {
	random := rand.New(rand.NewPCG(3, 4))
	return func(int) bool { return random.Float64() >= share }
}

func refusesHalfOf(period time.Duration) func(int) bool {
	began := time.Now()
	return func(int) bool { return time.Since(began)%period < period/2 }
}

func TestFutileCutsAreUndone(t *testing.T) {
	speedtest.Slow(t)
	const tooMany, unavailable = http.StatusTooManyRequests, http.StatusServiceUnavailable
	for name, tc := range map[string]struct {
		serves                func() func(int) bool
		status, files, broken int
		retryAfter, longest   time.Duration
	}{
		"every third file once": {serves: func() func(int) bool { return refusesOnce(3) }, status: tooMany, files: 300, longest: 40 * time.Second},
		"every third file once, with Retry-After": {
			serves: func() func(int) bool { return refusesOnce(3) }, status: tooMany, files: 300, retryAfter: time.Second, longest: 100 * time.Second,
		},
		"every second file once":  {serves: func() func(int) bool { return refusesOnce(2) }, status: unavailable, files: 300, longest: time.Minute},
		"every third file always": {serves: func() func(int) bool { return refusesAlways(3) }, status: tooMany, files: 150, broken: 50, longest: time.Minute},
		"300 broken files":        {serves: func() func(int) bool { return refusesAlways(3) }, status: unavailable, files: 900, broken: 300, longest: 2 * time.Minute},
		"503 for a random tenth":  {serves: func() func(int) bool { return refusesAtRandom(0.1) }, status: unavailable, files: 1000, longest: time.Minute},
		"429 for a random tenth":  {serves: func() func(int) bool { return refusesAtRandom(0.1) }, status: tooMany, files: 1000, longest: time.Minute},
		"a random third":          {serves: func() func(int) bool { return refusesAtRandom(1.0 / 3) }, status: unavailable, files: 1000, longest: 3 * time.Minute},
		"20 s in every 40 s":      {serves: func() func(int) bool { return refusesHalfOf(40 * time.Second) }, status: unavailable, files: 25000, longest: 5 * time.Minute},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			l := &list{files: tc.files, status: tc.status, retryAfter: tc.retryAfter, serves: tc.serves()}
			if took := l.run(t, tc.files-tc.broken); took > tc.longest {
				t.Errorf("want at most %v", tc.longest)
			}
		}))
	}
}

// A cut that is undone by mistake costs dozens of refusals. The bounds are about 10 % above what cuts alone achieve.
func TestCutsStayAtARealLimit(t *testing.T) {
	speedtest.Slow(t)
	for _, tc := range []struct {
		rate, burst float64
		retryAfter  time.Duration
		files, most int
	}{
		{rate: 1, burst: 1, files: 200, most: 76},
		{rate: 1, burst: 10, files: 200, most: 90},
		{rate: 1, burst: 100, files: 300, most: 95},
		{rate: 1, burst: 3, retryAfter: time.Second, files: 200, most: 52},
		{rate: 10, burst: 1, files: 1000, most: 76},
		{rate: 10, burst: 20, files: 1000, most: 84},
		{rate: 10, burst: 1, retryAfter: time.Second, files: 1000, most: 31},
		{rate: 10, burst: 100, retryAfter: 10 * time.Second, files: 1000, most: 91},
		{rate: 100, burst: 1, files: 3000, most: 89},
		{rate: 100, burst: 200, files: 3000, most: 163},
	} {
		t.Run(fmt.Sprint(tc.rate, "/s with a burst of ", tc.burst, " and a pause of ", tc.retryAfter), inBubble(func(t *testing.T) {
			l := &list{files: tc.files, status: http.StatusServiceUnavailable, retryAfter: tc.retryAfter, serves: tokenBucket(tc.rate, tc.burst)}
			l.run(t, tc.files)
			if l.served < tc.files || l.refused > tc.most {
				t.Errorf("want %d files with at most %d refusals", tc.files, tc.most)
			}
		}))
	}
}

func TestCutsReturnWhenAFlakyHostStartsToThrottle(t *testing.T) {
	speedtest.Slow(t)
	inBubble(func(t *testing.T) {
		const flakyFiles, files = 1000, 2000
		flaky := refusesAtRandom(0.2)
		limit := tokenBucket(10, 10)
		throttled := 0
		l := &list{files: files, status: http.StatusTooManyRequests}
		l.serves = func(file int) bool {
			if l.served < flakyFiles {
				return flaky(file)
			}
			if limit(file) {
				return true
			}
			throttled++
			return false
		}
		if took := l.run(t, files); took > 4*time.Minute || throttled == 0 || throttled > 200 {
			t.Errorf("the limit refused %d requests, want 1 to 200, and all files within 4m", throttled)
		}
	})(t)
}
