package admission

import (
	"context"
	"errors"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/transfer/request"
)

// Nodes that use the same network link share its rate limit. One node keeps the token bucket and the others request tokens from
// it, so bandwidth that one node does not use is immediately available to the rest.

// LinkSharing connects a node to the other nodes that share its network links.
type LinkSharing struct {
	// Nodes returns the number of nodes that may use the links.
	Nodes func() int
	// Ask requests n bytes of bandwidth from the node that enforces the limit, and blocks until they may be transferred. It fails
	// if that node does not respond or does not know the network link.
	Ask func(ctx context.Context, name string, d request.Direction, n int64) error
}

// Share enables sharing of the links with other nodes. The node's own limit is never shared.
func (l *Links) Share(s LinkSharing) { l.sharing.Store(&s) }

const (
	// bandwidthAskTimeout is the timeout for requesting bandwidth from another node. After a failed request, a node falls back to
	// an equal share of the rate limit for fallbackTime.
	bandwidthAskTimeout = 2 * time.Second
	fallbackTime        = 500 * time.Millisecond
	// grantBurst is how long unused tokens accumulate in the cluster-wide token bucket.
	grantBurst = 200 * time.Millisecond
)

var (
	errNoLink = errors.New("network link not found")
	errClosed = errors.New("network link is closed")
)

// Grant blocks until the named link's cluster-wide rate limit allows n more bytes.
func (l *Links) Grant(ctx context.Context, name string, d request.Direction, n int64) error {
	p := l.totalRateLink(name)
	if now := l.current.Load(); p == nil && now != nil {
		p = now.byName[name]
	}
	if p == nil {
		return errNoLink
	}
	f := p.grantBucket(d)
	f.count(n)
	for {
		rate := p.rateAt(time.Now(), d)
		if rate == 0 {
			return errClosed
		}
		wait := f.refill(time.Now(), rate, grantBurst)
		if wait == 0 {
			return nil
		}
		if err := retry.Sleep(ctx, min(wait, recheckInterval)); err != nil {
			f.count(-n)
			return err
		}
	}
}

// waitShared is like [Links.wait], but for a link that other nodes also use.
func (p *linkState) waitShared(now time.Time, d request.Direction, rate int64, s *LinkSharing, nodes int) time.Duration {
	f := p.bucket(d)
	f.mu.Lock()
	alone := now.Before(f.fallbackUntil)
	block := max(minChunk, rate/10)
	if !alone && !f.requesting && f.tokens < float64(block)/2 {
		f.requesting = true
		panics.Go(context.Background(), func() { p.ask(s, d, block) })
	}
	tokens := f.tokens
	f.mu.Unlock()
	switch {
	case alone:
		return f.refill(now, max(1, rate/int64(nodes)), burst)
	case tokens >= 0:
		return 0
	}
	return refillDelay
}

func (p *linkState) ask(s *LinkSharing, d request.Direction, n int64) {
	ctx, cancel := context.WithTimeout(context.Background(), bandwidthAskTimeout)
	defer cancel()
	err := panics.Call(ctx, func() error { return s.Ask(ctx, p.Name, d, n) })
	f := p.bucket(d)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.requesting = false
	f.at = time.Now()
	if err != nil {
		f.fallbackUntil = f.at.Add(fallbackTime)
		return
	}
	f.tokens += float64(n)
}

// shared returns the link's sharing configuration and the number of nodes that share it.
func (l *Links) shared(p *linkState) (*LinkSharing, int) {
	s := l.sharing.Load()
	if s == nil || p.Name == "" {
		return nil, 1
	}
	return s, s.Nodes()
}
