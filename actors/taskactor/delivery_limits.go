package taskactor

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/task"
)

// A node limits the concurrent attempts for each host and each command. The receivers on a host take turns: a free
// permit goes to the waiting receiver that holds the fewest. The last one goes only to a receiver that holds none. That
// rule cannot depend on failures, because a receiver that hangs looks healthy until its first request times out.

// hostRequests is the default limit on a node's concurrent webhook requests to one host.
const hostRequests = 8

// resource is a host or a command, with its limit. If a configuration reload changes the limit, it is a new resource.
type resource struct {
	host    hostlimit.Key
	command string
	limit   int
}

// target identifies the queue in which a task waits.
type target struct {
	resource resource
	// receiver identifies a namespace and URL, without the query, which may differ for each event. It is "" for a command.
	receiver string
}

// target returns the target of a task under the current configuration.
func (d *Deliverer) target(t *task.State) target {
	url := t.Spec.URL
	if t.Spec.Kind == task.Notification && d.Actions.Channel != nil {
		channel, _ := d.Actions.Channel(t.Spec.Channel)
		url = channel.URL
	}
	if host := hostlimit.KeyOf(place.Of(url)); host != "" {
		limit := cmp.Or(d.HostRules().Listed(host).Connections, hostRequests)
		url, _, _ = strings.Cut(url, "?")
		return target{resource{host: host, limit: limit}, namespace.Of(t.ID) + " " + url}
	}
	limit := math.MaxInt
	if d.Actions.Limit != nil {
		limit = cmp.Or(d.Actions.Limit(t.Spec.Command), limit)
	}
	return target{resource: resource{command: t.Spec.Command, limit: limit}}
}

// limiter grants the permits of a node. Its zero value is ready to use, and its methods do not block.
type limiter struct {
	mu         sync.Mutex
	semaphores map[resource]*semaphore // only those in use
}

// tryAcquire returns a permit, or nil if the target has to wait.
func (l *limiter) tryAcquire(scope context.Context, t target) (p *permit) {
	l.update(t.resource, func(s *semaphore) {
		if s.admits(t.receiver) {
			s.add(t.receiver, 1)
			p = newPermit(scope, l, t)
		}
	})
	return p
}

// acquire queues a request for a permit. If scope is canceled first, the permit is released as soon as it is granted.
func (l *limiter) acquire(scope context.Context, t target) <-chan *permit {
	granted := make(chan *permit, 1)
	l.update(t.resource, func(s *semaphore) {
		if len(s.waiting[t.receiver]) == 0 {
			s.turns = append(s.turns, t.receiver)
		}
		s.waiting[t.receiver] = append(s.waiting[t.receiver], func() { granted <- newPermit(scope, l, t) })
	})
	return granted
}

func (l *limiter) release(t target) {
	l.update(t.resource, func(s *semaphore) { s.add(t.receiver, -1) })
}

// update changes the semaphore of a resource, and then grants its free permits.
func (l *limiter) update(r resource, change func(*semaphore)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.semaphores == nil {
		l.semaphores = map[resource]*semaphore{}
	}
	s := l.semaphores[r]
	if s == nil {
		s = &semaphore{free: r.limit, held: map[string]int{}, waiting: map[string][]func(){}}
		l.semaphores[r] = s
	}
	change(s)
	s.grant()
	if s.free == r.limit {
		delete(l.semaphores, r)
	}
}

// semaphore holds the permits of one resource. Its maps are keyed by receiver.
type semaphore struct {
	free    int
	held    map[string]int
	waiting map[string][]func() // each function delivers a permit
	turns   []string            // the keys of waiting, least recently served first
}

// admits reports whether a receiver may take a permit now.
func (s *semaphore) admits(receiver string) bool {
	mayTakeLast := receiver == "" || s.held[receiver] == 0
	return s.free > 1 || (s.free == 1 && mayTakeLast)
}

// add gives n permits to a receiver, or takes them back if n is negative.
func (s *semaphore) add(receiver string, n int) {
	s.free -= n
	s.held[receiver] += n
	if s.held[receiver] == 0 {
		delete(s.held, receiver)
	}
}

// grant passes free permits to waiting tasks.
func (s *semaphore) grant() {
	for s.free > 0 && len(s.turns) > 0 {
		// Of any len(s.held)+1 receivers, at least one holds no permit, so the others need not be compared.
		first := s.turns[:min(len(s.turns), len(s.held)+1)]
		next := slices.MinFunc(first, func(a, b string) int { return cmp.Compare(s.held[a], s.held[b]) })
		if !s.admits(next) {
			return
		}
		s.add(next, 1)
		s.waiting[next][0]()
		s.waiting[next] = s.waiting[next][1:]
		i := slices.Index(first, next)
		s.turns = slices.Delete(s.turns, i, i+1)
		if len(s.waiting[next]) > 0 {
			s.turns = append(s.turns, next)
		} else {
			delete(s.waiting, next)
		}
	}
}
