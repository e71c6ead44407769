package admission

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/link"
	"godwit/transfer/request"
)

// Path applies all relevant bandwidth limits to a single transfer.
type Path struct {
	links     *Links
	host      string
	direction request.Direction
	// total is the name of the transfer's --total-rate limit, if any.
	total     string
	finishing atomic.Bool
	// throttledUntil is when the most recent rate limit delay ends, in Unix nanoseconds.
	throttledUntil atomic.Int64
}

// Path returns the bandwidth limiter for a transfer to or from host.
func (l *Links) Path(host string, spec *request.Spec) *Path {
	return &Path{links: l, host: host, direction: spec.Direction, total: totalName(spec)}
}

// limitingLinks returns the network links whose rate limits apply to the transfer.
func (p *Path) limitingLinks(links *linkSet) []*linkState {
	if total := p.links.totalRateLink(p.total); total != nil {
		return append(links.linksTo(p.host), total)
	}
	return links.linksTo(p.host)
}

// StopThrottling disables rate limiting, so that a transfer that can no longer be interrupted finishes promptly.
func (p *Path) StopThrottling() { p.finishing.Store(true) }

// recheckInterval is how often waiting transfers check whether the limits have changed.
const recheckInterval = 100 * time.Millisecond

// Wait counts n transferred bytes and blocks until the links allow more. It returns an error only if ctx is done.
func (p *Path) Wait(ctx context.Context, n int) error {
	links := p.links.current.Load()
	pipes := p.limitingLinks(links)
	if len(pipes) == 0 {
		return nil
	}
	for _, pipe := range pipes {
		pipe.bucket(p.direction).count(int64(n))
		if pipe.Budget.Limited() && pipe.account.count(n) {
			p.links.requestSync()
		}
	}
	for links == p.links.current.Load() && !p.finishing.Load() {
		wait := time.Duration(0)
		now := time.Now()
		for _, pipe := range pipes {
			wait = max(wait, p.links.wait(pipe, now, p.direction))
		}
		if wait == 0 {
			return nil
		}
		p.throttledUntil.Store(now.Add(wait).UnixNano())
		if err := retry.Sleep(ctx, min(wait, recheckInterval)); err != nil {
			return err
		}
	}
	return nil
}

// Throttled reports whether the transfer was throttled within the last second.
func (p *Path) Throttled() bool {
	return time.Since(time.Unix(0, p.throttledUntil.Load())) < time.Second
}

// Limited reports whether a rate limit applies to the path.
func (p *Path) Limited() bool {
	return slices.ContainsFunc(p.limitingLinks(p.links.current.Load()), func(pipe *linkState) bool {
		return pipe.rateAt(time.Now(), p.direction) < link.Unlimited
	})
}

// DescribeLink returns a user-facing description of the bandwidth limit with the given name.
func DescribeLink(name string, spec *request.Spec) string {
	switch {
	case name == "":
		return "the node's rate limit, shared by all its transfers"
	case IsTotalRate(name):
		return "the command's total rate limit (--total-rate " + spec.TotalRate + ")"
	}
	return "network link " + name + ", which may be shared with other transfers (godwit link ls)"
}

// Slowest returns the name of the link with the lowest rate, or "" for the node's own limit.
func (p *Path) Slowest() string {
	name := ""
	least := link.Unlimited
	for _, pipe := range p.limitingLinks(p.links.current.Load()) {
		if rate := pipe.rateAt(time.Now(), p.direction); rate <= least {
			name = pipe.Name
			least = rate
		}
	}
	return name
}

// minChunk is the minimum chunk size in bytes. Smaller chunks are not worth a system call.
const minChunk = 4 << 10

// ChunkSize returns how many of n bytes to transfer at once to keep the rate smooth.
func (p *Path) ChunkSize(n int) int {
	for _, pipe := range p.limitingLinks(p.links.current.Load()) {
		rate := pipe.rateAt(time.Now(), p.direction)
		n = min(n, int(max(minChunk, rate/100)))
	}
	return n
}
