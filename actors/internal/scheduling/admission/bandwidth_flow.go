package admission

import (
	"sync"
	"time"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

// limiter is a token bucket for one direction of a link. Callers count their bytes first and wait
// afterwards, so a new rate applies immediately to all waiting callers; golang.org/x/time/rate
// would keep them waiting at the old rate.
type limiter struct {
	mu sync.Mutex
	// tokens is how many bytes may be moved, as of the time at; negative after too many were
	// moved.
	tokens float64
	at     time.Time
	// rate is the rate of the link when it was last checked.
	rate    int64
	checked time.Time
	// requesting is set while tokens are being requested from other nodes. No tokens are requested
	// until fallbackUntil.
	requesting    bool
	fallbackUntil time.Time
}

// refillDelay is about how long it takes to reserve more of a budget.
const refillDelay = 10 * time.Millisecond

// burst is how long unused tokens are kept, since timers may be late.
const burst = 400 * time.Millisecond

func (f *limiter) count(n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tokens -= float64(n)
}

// refill adds tokens for the elapsed time, and returns how long to wait before more bytes may be
// moved. The bucket holds at most the tokens that accumulate during the duration saved.
func (f *limiter) refill(now time.Time, rate int64, saved time.Duration) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	passed := now.Sub(f.at).Seconds()
	f.at = now
	if rate == link.Unlimited {
		f.tokens = 0
		return 0
	}
	f.tokens = min(f.tokens+passed*float64(rate), saved.Seconds()*float64(rate))
	return time.Duration(max(0, -f.tokens/float64(rate)) * float64(time.Second))
}

// wait returns how long to wait before more bytes may be moved over a link.
func (l *Links) wait(p *linkState, now time.Time, d request.Direction) time.Duration {
	rate := p.rateAt(now, d)
	switch {
	case rate == 0:
		return recheckInterval
	case p.Budget.Limited() && p.account.empty():
		return refillDelay
	}
	if s, nodes := l.shared(p); nodes > 1 && rate != link.Unlimited {
		return p.waitShared(now, d, rate, s, nodes)
	}
	return p.limiter(d).refill(now, rate, burst)
}

// rateAt returns the rate of the link, which is updated regularly.
func (p *linkState) rateAt(now time.Time, d request.Direction) int64 {
	f := p.limiter(d)
	f.mu.Lock()
	defer f.mu.Unlock()
	if age := now.Sub(f.checked); age >= recheckInterval || age < 0 {
		_, open := p.account.usage()
		clock := p.now()
		f.rate = p.RatesAt(clock, open.After(clock)).Of(d)
		f.checked = now
	}
	return f.rate
}
