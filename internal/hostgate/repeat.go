package hostgate

import (
	"context"
	"slices"
	"sync/atomic"
	"time"
)

// This file decides whether a late or slow read may be sent again. It keeps what is usual for each login, and the
// budgets.

const (
	// A request is late after lateFactor times the 90th percentile of the response times, but not before minLate. At
	// least minAnswers response times must be known.
	minLate    = time.Second
	lateFactor = 4
	minAnswers = 8
	// A login starts with credit for one repeated request. Each response earns requestShare of another.
	requestShare     = 0.05
	maxRequestCredit = 32
	// A login starts with firstByteCredit for trials. Each byte that it receives earns byteShare of another.
	byteShare       = 0.03
	firstByteCredit = 1 << 20
	maxByteCredit   = 16 << 20
	// trialDeposit is paid before a trial, and refunded if it wins. It covers the bytes that are in flight when a trial
	// is aborted.
	trialDeposit = 256 << 10
	// rateMemory is how long the rate of a body counts.
	rateMemory = 30 * time.Second
)

// history holds the response times and rates of a login's latest reads, and its credit for repeating requests.
type history struct {
	latencies [64]time.Duration
	rates     [32]rateSample
	// answers and bodies count the entries that were ever added to latencies and rates.
	answers, bodies           int
	requestCredit, byteCredit float64
}

// rateSample is the latest rate of one response body, in bytes per second.
type rateSample struct {
	body int
	rate float64
	at   time.Time
}

func (h *history) addAnswer(latency time.Duration) {
	h.latencies[h.answers%len(h.latencies)] = latency
	h.answers++
	h.requestCredit = min(h.requestCredit+requestShare, maxRequestCredit)
}

// latency returns a percentile of the response times.
func (h *history) latency(percent int) time.Duration {
	return percentile(slices.Clone(h.latencies[:min(h.answers, len(h.latencies))]), percent)
}

// percentile sorts values and returns one of them, or 0 if there are none.
func percentile[T float64 | time.Duration](values []T, percent int) T {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[len(values)*percent/100]
}

// RepeatTotals counts what a node has requested twice to save time.
type RepeatTotals struct {
	// Late counts the repeated requests, and Slow the trials. Bytes counts what the trials received twice.
	Late, Slow, Bytes atomic.Int64
}

// Repeats returns the totals for all hosts.
func (gs *Gates) Repeats() *RepeatTotals { return &gs.repeats }

// ForRepeat returns the context for a request that duplicates one in progress. Such a request is [Extra], goes to the
// front of the queue, and is not repeated itself. Its wait does not suspend the timeouts of the original request.
func ForRepeat(ctx context.Context) context.Context {
	return withScope(ctx, func(s *scope) {
		s.timer = nil
		s.class = &classValue{class: Extra, isRepeat: true}
	})
}

// welcomesRepeats reports whether nothing suggests that p's host or the link to it needs fewer requests.
func (p *Pass) welcomesRepeats(now time.Time) bool {
	g := p.gate
	isLimited := func(l *limiter) bool { return l.RequestRate > 0 || (l.Stated && len(l.holders) >= l.Connections) }
	refused := g.refusals.lastMinute(now) > 0 || p.login.learner.Throttled() || p.login.pause.Until().After(now)
	return !refused && !g.linkIsFull(now) && !slices.ContainsFunc(p.limiters, isLimited)
}

// MayResend reports whether the host and the link allow canceling p's request for being slow, and sending it again. The
// caller keeps the budget.
func (p *Pass) MayResend() bool {
	if p == nil {
		return true
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	return p.welcomesRepeats(time.Now())
}

// reserveRepeat reports whether a request is late after the given wait and may be repeated. If so, it charges the
// repeat to the budget. It acquires the lock.
func (p *Pass) reserveRepeat(ctx context.Context, waited time.Duration) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	h := &p.login.history
	isLate := h.answers >= minAnswers && waited >= max(minLate, lateFactor*h.latency(90))
	if !isLate || h.requestCredit < 1 || !p.welcomesRepeats(time.Now()) {
		return false
	}
	h.requestCredit--
	p.gate.all.repeats.Late.Add(1)
	CountRepeat(ctx)
	return true
}

// RecordRate records that n more bytes of p's response body arrived at the given rate, in bytes per second.
func (p *Pass) RecordRate(rate float64, n int64) {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	h := &p.login.history
	if p.body == 0 || h.rates[p.body%len(h.rates)].body != p.body {
		h.bodies++
		p.body = h.bodies
	}
	h.rates[p.body%len(h.rates)] = rateSample{body: p.body, rate: rate, at: time.Now()}
	h.byteCredit = min(h.byteCredit+byteShare*float64(n), maxByteCredit)
}

// Usual describes a login's recent responses.
type Usual struct {
	// Rate is what a quarter of the bodies reach, in bytes per second, and Bodies is how many were measured.
	Rate   float64
	Bodies int
	// Latency is the shortest response time.
	Latency time.Duration
}

// Usual returns what is usual for p's login.
func (p *Pass) Usual() Usual {
	if p == nil {
		return Usual{}
	}
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	h := &p.login.history
	rates := make([]float64, 0, len(h.rates))
	for _, s := range h.rates {
		if time.Since(s.at) < rateMemory {
			rates = append(rates, s.rate)
		}
	}
	return Usual{Rate: percentile(rates, 75), Bodies: len(rates), Latency: h.latency(0)}
}

// Latency returns the time from sending the request to its response, which must have arrived.
func (p *Pass) Latency() time.Duration { return p.answered.Sub(p.began) }

// ReserveTrial reports whether p's host may get a trial, which is a second request for the rest of a slow body. If so,
// the caller must call [Pass.SettleTrial].
func (p *Pass) ReserveTrial(ctx context.Context) bool {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	h := &p.login.history
	if h.byteCredit <= 0 || !p.welcomesRepeats(time.Now()) {
		return false
	}
	h.byteCredit -= trialDeposit
	p.gate.all.repeats.Slow.Add(1)
	CountRepeat(ctx)
	return true
}

// SettleTrial pays for the bytes that were received twice during a trial.
func (p *Pass) SettleTrial(twice int64, won bool) {
	p.gate.all.mu.Lock()
	defer p.gate.all.mu.Unlock()
	cost := twice
	if won {
		cost = 2*twice - trialDeposit // the slow response has about as many bytes in flight
	}
	p.login.history.byteCredit -= float64(cost)
	p.gate.all.repeats.Bytes.Add(twice)
}
