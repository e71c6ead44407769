package admission

import (
	"sync"
	"time"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

// tokenBucket limits one direction of a network link. Callers count their bytes first and then wait, so a rate change
// applies immediately to all waiting callers. With golang.org/x/time/rate, they would keep waiting at the old rate.
type tokenBucket struct {
	mu sync.Mutex
	// tokens is the number of bytes available as of the last refill. It is negative if the rate was exceeded.
	tokens float64
	at     time.Time
	// rate is the cached rate of the network link.
	rate          int64
	checked       time.Time
	requesting    bool      // whether a request for more tokens is in flight
	fallbackUntil time.Time // when to try again after a failed request
}

// refillDelay is the approximate time it takes to reserve more bytes from a data budget.
const refillDelay = 10 * time.Millisecond

// burst is how much unused bandwidth a token bucket can save up, expressed as time at the current rate. It lets
// transfers catch up after a timer fires late.
const burst = 400 * time.Millisecond

func (f *tokenBucket) count(n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tokens -= float64(n)
}

// refill adds tokens for the elapsed time and returns how long to wait before transferring more bytes.
func (f *tokenBucket) refill(now time.Time, rate int64, saved time.Duration) time.Duration {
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

// wait returns how long to wait before transferring more bytes over a network link.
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
	return p.bucket(d).refill(now, rate, burst)
}

// rateAt returns the link's current rate, which is cached for recheckInterval.
func (p *linkState) rateAt(now time.Time, d request.Direction) int64 {
	f := p.bucket(d)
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
