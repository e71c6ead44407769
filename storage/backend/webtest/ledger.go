package webtest

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

// Served records the byte range sent in one response: Length bytes starting at Offset. It counts bytes written to the
// socket, so the client may have received fewer if the connection was dropped.
type Served struct {
	Path       string
	Generation uint64
	// Connection identifies the connection that carried the response. Connections are numbered from 1.
	Connection     int64
	Offset, Length int64
	// First is when the response began, and Last is when it most recently wrote to the socket.
	First, Last time.Time
}

// Request records a request received by the server.
type Request struct {
	Method, Path, Host string
	// Query is the raw query.
	Query      string
	Header     http.Header
	Body       []byte
	Connection int64
	// Proto is HTTP/1.1 or HTTP/2.0.
	Proto string
	// At is the time when the request header was received.
	At time.Time
}

// ledger records requests and served bytes.
type ledger struct {
	mu       sync.Mutex
	changed  chan struct{} // closed and replaced with each request and byte
	served   []*Served
	requests []Request
	total    int64
	triggers []trigger

	connections, open, maxOpen int
	active, maxActive          int
}

type trigger struct {
	at int64
	do func()
}

func newLedger() *ledger { return &ledger{changed: make(chan struct{})} }

// tell wakes the waiting goroutines. The caller holds mu.
func (l *ledger) tell() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// wait blocks until the given condition returns true, or returns ctx's error if ctx is done first. The condition is
// called with mu held.
func (l *ledger) wait(ctx context.Context, come func() bool) error {
	for {
		l.mu.Lock()
		done := come()
		changed := l.changed
		l.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (l *ledger) request(r Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests = append(l.requests, r)
	l.tell()
}

// begin records the start of a response and returns its entry, whose fields are guarded by l.mu.
func (l *ledger) begin(s Served) *Served {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.First = time.Now()
	s.Last = s.First
	l.served = append(l.served, &s)
	return &s
}

// add records that n more bytes were served for entry, and runs any callbacks whose byte threshold has been reached.
func (l *ledger) add(entry *Served, n int64) {
	l.mu.Lock()
	entry.Length += n
	entry.Last = time.Now()
	l.total += n
	l.tell()
	var due []trigger
	l.triggers = slices.DeleteFunc(l.triggers, func(t trigger) bool {
		if t.at > l.total {
			return false
		}
		due = append(due, t)
		return true
	})
	l.mu.Unlock()
	for _, t := range due {
		t.do()
	}
}

// enter counts a request as active and returns the number of active requests.
func (l *ledger) enter() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active++
	l.maxActive = max(l.maxActive, l.active)
	return l.active
}

func (l *ledger) leave() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active--
}

func (l *ledger) connected() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.connections++
	l.open++
	l.maxOpen = max(l.maxOpen, l.open)
	return int64(l.connections)
}

func (l *ledger) disconnected() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open--
}

// Served lists the served ranges, in the order in which the responses began.
func (o *Origin) Served() []Served {
	o.ledger.mu.Lock()
	defer o.ledger.mu.Unlock()
	all := make([]Served, len(o.ledger.served))
	for i, s := range o.ledger.served {
		all[i] = *s
	}
	return all
}

// Requests lists the requests received so far.
func (o *Origin) Requests() []Request {
	o.ledger.mu.Lock()
	defer o.ledger.mu.Unlock()
	return slices.Clone(o.ledger.requests)
}

// BytesServed returns the total number of content bytes served, including duplicates.
func (o *Origin) BytesServed() int64 {
	o.ledger.mu.Lock()
	defer o.ledger.mu.Unlock()
	return o.ledger.total
}

// PathBytes is like BytesServed, but counts only the bytes served for path.
func (o *Origin) PathBytes(path string) int64 {
	o.ledger.mu.Lock()
	defer o.ledger.mu.Unlock()
	var total int64
	for _, s := range o.ledger.served {
		if s.Path == path {
			total += s.Length
		}
	}
	return total
}

// Spans returns the start time and the time of the last write for each response that served content for path.
func (o *Origin) Spans(path string) [][2]time.Time {
	var all [][2]time.Time
	for _, s := range o.Served() {
		if s.Path == path {
			all = append(all, [2]time.Time{s.First, s.Last})
		}
	}
	return all
}

// Refetched returns the number of bytes of path that were served more than once since the content last changed.
func (o *Origin) Refetched(path string) int64 {
	var all []Served
	gen := o.Content().Generation
	for _, s := range o.Served() {
		if s.Path == path && s.Generation == gen {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b Served) int { return int(min(max(a.Offset-b.Offset, -1), 1)) })
	var again, end int64
	for _, s := range all {
		if s.Offset < end {
			again += min(end, s.Offset+s.Length) - s.Offset
		}
		end = max(end, s.Offset+s.Length)
	}
	return again
}

// ResetLedger clears the recorded requests and served bytes. It does not reset the connection counts.
func (o *Origin) ResetLedger() {
	l := o.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	l.served = nil
	l.requests = nil
	l.total = 0
}

// Connections returns how many connections were accepted, and the peak number of open connections.
func (o *Origin) Connections() (total, most int) {
	o.ledger.mu.Lock()
	defer o.ledger.mu.Unlock()
	return o.ledger.connections, o.ledger.maxOpen
}

// MaxActive returns the peak number of concurrent requests.
func (o *Origin) MaxActive() int {
	o.ledger.mu.Lock()
	defer o.ledger.mu.Unlock()
	return o.ledger.maxActive
}

// When calls do once, as soon as a total of n bytes has been served. The call runs in the serving
// goroutine, so the response waits for it.
func (o *Origin) When(n int64, do func()) {
	l := o.ledger
	l.mu.Lock()
	due := l.total >= n
	if !due {
		l.triggers = append(l.triggers, trigger{n, do})
	}
	l.mu.Unlock()
	if due {
		do()
	}
}

// WaitServed waits until a total of n bytes has been served, or returns the error of ctx.
func (o *Origin) WaitServed(ctx context.Context, n int64) error {
	return o.ledger.wait(ctx, func() bool { return o.ledger.total >= n })
}

// WaitRequests waits until n requests have been received, or returns the error of ctx.
func (o *Origin) WaitRequests(ctx context.Context, n int) error {
	return o.ledger.wait(ctx, func() bool { return len(o.ledger.requests) >= n })
}

// AwaitRequest waits for the first request for path after the given time and returns its arrival
// time, or the error of ctx. The ledger must not be reset in the meantime.
func (o *Origin) AwaitRequest(ctx context.Context, path string, after time.Time) (at time.Time, err error) {
	seen := 0
	err = o.ledger.wait(ctx, func() bool {
		for _, r := range o.ledger.requests[seen:] {
			seen++
			if r.Path == path && r.At.After(after) {
				at = r.At
				return true
			}
		}
		return false
	})
	return at, err
}
