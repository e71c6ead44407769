package network

import (
	"context"
	"sync"
	"time"
)

// handoverWait is how long a request waits for a reserved connection before it opens another one.
const handoverWait = 2 * time.Second

// Load counts the connections that are in use for each host, so that work that can wait reserves only
// spare ones, and hands them over when other work needs them. The zero value is ready, and safe for
// concurrent use.
type Load struct {
	mu    sync.Mutex
	hosts map[string]*hostLoad
}

type hostLoad struct {
	// inUse includes the reserved connections and the heirs.
	inUse, reserved int
	// limit is that of the last reservation.
	limit int
	// heirs wait for reserved connections. The first is closed when a reservation ends.
	heirs []chan struct{}
}

// reservedKey marks a context whose connection has been counted.
type reservedKey struct{}

func isReserved(ctx context.Context) bool { return ctx.Value(reservedKey{}) != nil }

// Use counts a connection until release is called, unless ctx comes from [Load.Reserve]. If reservations
// have taken the last connections, it first waits briefly for one of them to end.
func (l *Load) Use(ctx context.Context, host string) (release func()) {
	if isReserved(ctx) {
		return func() {}
	}
	l.mu.Lock()
	h := l.of(host)
	h.inUse++
	var heir chan struct{}
	if h.inUse-len(h.heirs) > h.limit && h.reserved > len(h.heirs) {
		heir = make(chan struct{})
		h.heirs = append(h.heirs, heir)
	}
	l.mu.Unlock()
	if heir != nil {
		select {
		case <-heir:
		case <-time.After(handoverWait):
		case <-ctx.Done():
		}
	}
	return sync.OnceFunc(func() { l.release(host, false) })
}

// Reserve counts a connection until release is called, for requests that are made one after another
// with the returned context. If limit connections are in use already, release is nil.
func (l *Load) Reserve(ctx context.Context, host string, limit int) (_ context.Context, release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.of(host)
	if h.inUse >= limit {
		return ctx, nil
	}
	h.inUse++
	h.reserved++
	h.limit = limit
	return context.WithValue(ctx, reservedKey{}, true), sync.OnceFunc(func() { l.release(host, true) })
}

// of must be called with mu held.
func (l *Load) of(host string) *hostLoad {
	if l.hosts == nil {
		l.hosts = map[string]*hostLoad{}
	}
	if l.hosts[host] == nil {
		l.hosts[host] = &hostLoad{}
	}
	return l.hosts[host]
}

func (l *Load) release(host string, reserved bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.hosts[host]
	h.inUse--
	if h.inUse == 0 {
		delete(l.hosts, host)
	}
	if !reserved {
		return
	}
	h.reserved--
	if len(h.heirs) > 0 {
		close(h.heirs[0])
		h.heirs = h.heirs[1:]
	}
}
