package statestore

import (
	"container/list"
	"context"
	"sync"
	"time"

	"godwit/storage"
)

// maxConcurrency is the limit on concurrent requests while the store is not throttling.
const maxConcurrency = 256

// turns gives, for each priority, how many other requests may go ahead of a waiting request before it is served. A long
// backlog thus slows down lower priorities without starving them.
var turns = [...]int{
	storage.PriorityNormal:     0,
	storage.PriorityCreate:     1,
	storage.PriorityProgress:   3,
	storage.PriorityBackground: 15,
}

// limiter limits the concurrent requests to a store. The limit is halved when the store throttles,
// and grows by one for each round of requests that succeed, like the congestion window of TCP.
type limiter struct {
	mu     sync.Mutex
	limit  float64
	active int
	// round is incremented each time the limit is reduced. Throttled requests that were sent before the latest
	// reduction do not reduce it again.
	round  int
	queues [len(turns)]queue
	// backlog is the last time that requests had to wait because the limit was reduced.
	backlog time.Time
}

// queue holds the waiting requests of one priority, as channels that receive the current round.
type queue struct {
	waiting list.List
	passed  int
	// handovers holds waiting requests with storage.PriorityHandover. They share the storage.PriorityNormal queue and
	// alternate with its other requests.
	handovers    list.List
	handoverLast bool
}

func (q *queue) len() int { return q.waiting.Len() + q.handovers.Len() }

// pop removes the next request from a queue that is not empty.
func (q *queue) pop() chan int {
	from := &q.waiting
	handoversTurn := !q.handoverLast || from.Len() == 0
	q.handoverLast = q.handovers.Len() > 0 && handoversTurn
	if q.handoverLast {
		from = &q.handovers
	}
	return from.Remove(from.Front()).(chan int)
}

// acquire blocks until a request may be sent. It returns the current value of l.round, which the caller must pass to
// observe.
func (l *limiter) acquire(ctx context.Context, p storage.Priority) (round int, err error) {
	granted := make(chan int, 1)
	waiting := &l.queues[storage.PriorityNormal].handovers
	if p != storage.PriorityHandover {
		waiting = &l.queues[p].waiting
	}
	l.mu.Lock()
	entry := waiting.PushBack(granted)
	l.grant()
	l.mu.Unlock()
	select {
	case round = <-granted:
		return round, nil
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	waiting.Remove(entry)
	if len(granted) > 0 {
		l.active--
		l.grant()
	}
	return 0, context.Cause(ctx)
}

// release frees a slot.
func (l *limiter) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active--
	l.grant()
}

// observe adjusts the limit based on the result of a request sent in the given round, and returns the current round.
func (l *limiter) observe(round int, throttled bool) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case !throttled:
		l.limit = min(l.limit+1/l.limit, maxConcurrency)
	case round == l.round:
		l.limit = max(min(l.limit, float64(l.active))/2, 1)
		l.round++
	}
	return l.round
}

// congestionMemory is how long the store counts as congested after a backlog.
const congestionMemory = 5 * time.Second

// congested reports whether requests recently had to wait because the store is throttling.
func (l *limiter) congested() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noteBacklog()
	return time.Since(l.backlog) < congestionMemory
}

func (l *limiter) noteBacklog() {
	for p := range l.queues {
		if l.limit < maxConcurrency && l.queues[p].len() > 0 {
			l.backlog = time.Now()
		}
	}
}

// grant gives free slots to waiting requests.
func (l *limiter) grant() {
	defer l.noteBacklog()
	for l.active < int(l.limit) {
		var next *queue
		for p := range l.queues {
			q := &l.queues[p]
			if q.len() == 0 {
				continue
			}
			if next == nil || q.passed >= turns[p] {
				next = q
			}
			q.passed++
		}
		if next == nil {
			return
		}
		next.passed = 0
		l.active++
		next.pop() <- l.round
	}
}
