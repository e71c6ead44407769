package network

import (
	"context"
	"sync"
)

// Load counts the connections that are in use for each host, so that work that can wait takes only
// spare ones. It never delays other work. The zero value is ready, and safe for concurrent use.
type Load struct {
	mu    sync.Mutex
	inUse map[string]int
}

// reservedKey marks a context whose connection has been counted.
type reservedKey struct{}

// Use counts a connection until release is called, unless ctx comes from [Load.Reserve].
func (l *Load) Use(ctx context.Context, host string) (release func()) {
	if ctx.Value(reservedKey{}) != nil {
		return func() {}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.add(host)
}

// Reserve counts a connection until release is called, for requests that are made one after another
// with the returned context. If limit connections are in use already, release is nil.
func (l *Load) Reserve(ctx context.Context, host string, limit int) (_ context.Context, release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inUse[host] >= limit {
		return ctx, nil
	}
	return context.WithValue(ctx, reservedKey{}, true), l.add(host)
}

// add must be called with mu held. Only the first call of release counts.
func (l *Load) add(host string) (release func()) {
	if l.inUse == nil {
		l.inUse = map[string]int{}
	}
	l.inUse[host]++
	released := false
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if released {
			return
		}
		released = true
		l.inUse[host]--
		if l.inUse[host] == 0 {
			delete(l.inUse, host)
		}
	}
}
