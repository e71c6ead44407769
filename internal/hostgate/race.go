package hostgate

import (
	"context"
	"sync"
	"time"

	"godwit/internal/panics"
)

const (
	// maxRepeats is how often one request is repeated. The second time needs twice the delay.
	maxRepeats = 2
	// raceTick is the unit in which a race measures time. It counts ticks instead of reading the clock, so that a
	// process that was suspended does not find all its requests late.
	raceTick = 250 * time.Millisecond
)

// Repeater sends a request of which T is the response.
type Repeater[T any] struct {
	// Send sends the request again, through [Enter]. If it does not get a response that can replace the original one,
	// it releases what it got and returns false. Calls may be concurrent.
	Send func(ctx context.Context) (_ T, ok bool)
	// IsFallback, if not nil, reports whether a response may be used only if the original request fails.
	IsFallback func(T) bool
	// Discard releases a response that is not needed.
	Discard func(T)
	// Abort interrupts the original request.
	Abort func(cause error)
}

// Race repeats a request while its response is late. The first usable response wins.
type Race[T any] struct {
	Repeater[T]
	ctx     context.Context
	first   *Pass
	running sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	timer   *time.Timer
	waited  time.Duration
	repeats []*repeat[T]
	// ended is set once the original request has ended, and decided once a request has won. winner is nil unless that
	// is a repeat.
	ended, decided bool
	winner         *repeat[T]
	// fallback is the first repeat whose response is a fallback. That response is held until the race ends.
	fallback *repeat[T]
}

type repeat[T any] struct {
	call     *call
	cancel   context.CancelFunc
	response T
}

// MayRepeat reports whether p's call allows [StartRace]. The caller must know that the request is safe to repeat.
func (p *Pass) MayRepeat() bool {
	return p != nil && !p.isRepeat && !p.call.Writes && !p.call.NoRepeats
}

// StartRace watches the request that first admitted. The caller sends that request, and then calls [Race.Finish]. The
// context of a winning repeat lasts as long as ctx.
func StartRace[T any](ctx context.Context, first *Pass, how Repeater[T]) *Race[T] {
	r := &Race[T]{Repeater: how, ctx: ctx, first: first}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timer = time.AfterFunc(raceTick, panics.Guard(ctx, r.tick))
	return r
}

func (r *Race[T]) tick() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended || r.decided || len(r.repeats) == maxRepeats {
		return
	}
	r.timer.Reset(raceTick)
	r.waited += raceTick
	if r.waited < minLate || !r.first.reserveRepeat(r.ctx, r.waited>>len(r.repeats)) {
		return
	}
	// The repeat gets a call of its own, so that it becomes the call's latest request only if it wins.
	c := r.first.call
	one := &repeat[T]{call: &call{Call: c.Call, gates: c.gates, outer: c.outer, works: c.works}}
	ctx, cancel := context.WithCancel(ForRepeat(withCall(r.ctx, one.call)))
	one.cancel = cancel
	r.repeats = append(r.repeats, one)
	r.running.Go(panics.Guard(ctx, func() {
		var ok bool
		if one.response, ok = r.Send(ctx); ok && !r.offer(one) {
			r.Discard(one.response)
		}
	}))
}

// offer makes a repeat the winner or the fallback, unless there already is one. It reports whether it kept the response.
func (r *Race[T]) offer(one *repeat[T]) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.decided:
	case r.IsFallback == nil || !r.IsFallback(one.response):
		r.win(one)
	case r.fallback == nil:
		r.fallback = one
	}
	return one == r.winner || one == r.fallback
}

// win ends the race in favor of a repeat. The caller must hold r.mu while repeats are running.
func (r *Race[T]) win(one *repeat[T]) {
	r.decided = true
	r.winner = one
	r.first.call.latest.Store(one.call.latest.Load())
	r.Abort(context.Canceled)
	r.cancelLosers()
}

// cancelLosers cancels all other repeats once there is a winner, and before that only those that were not sent.
func (r *Race[T]) cancelLosers() {
	for _, one := range r.repeats {
		if one != r.winner && (r.decided || one.call.latest.Load() == nil) {
			one.cancel()
		}
	}
}

// Finish ends the race when the original request has ended, and returns the response of a repeat if one has won. The
// caller must then discard the original response. A nil Race has no winner.
//
// If the original request did not succeed, Finish waits for the repeats that were sent. One of them may be the cause,
// by using up a URL that works only once.
func (r *Race[T]) Finish(succeeded bool) (response T, won bool) {
	if r == nil {
		return response, false
	}
	r.mu.Lock()
	r.timer.Stop()
	r.ended = true
	r.decided = r.decided || succeeded
	r.cancelLosers()
	r.mu.Unlock()
	r.running.Wait()
	switch {
	case r.fallback == nil:
	case r.decided:
		r.Discard(r.fallback.response)
	default:
		r.win(r.fallback)
	}
	if r.winner == nil {
		return response, false
	}
	return r.winner.response, true
}
