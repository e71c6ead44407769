package client

import (
	"context"
	"math/rand/v2"
	"time"
)

// maxRounds is the number of times a call tries each server. More attempts are made if a server is starting up or
// Config.RepeatFor allows them.
const maxRounds = 3

// reconnect chooses the server for each attempt of one call or stream, paces the attempts, and
// decides when to give up. It is not safe for concurrent use.
type reconnect struct {
	c *Client
	// tries counts the attempts since the last response.
	tries      int
	lastAnswer time.Time
	// first is the index of the server to try first, and at is the index of the current server.
	first, at int
	failed    failures
}

func newReconnect(c *Client) *reconnect {
	return &reconnect{
		c:          c,
		lastAnswer: time.Now(),
		first:      int(c.preferred.Load()),
		failed:     make(failures, len(c.servers)),
	}
}

// next returns the server to try. It starts with the server that responded most recently, and advances to the next one
// after each failure.
func (r *reconnect) next() *server {
	r.at = (r.first + r.tries) % len(r.c.servers)
	return r.c.servers[r.at]
}

// ok records that the current server responded.
func (r *reconnect) ok() {
	r.c.preferred.Store(int64(r.at))
	r.reset()
}

// reset clears earlier failures after a response from the current server.
func (r *reconnect) reset() {
	r.first = r.at
	r.tries = 0
	r.lastAnswer = time.Now()
	clear(r.failed)
}

// fail records that the current server failed, and reports whether all servers have been tried.
func (r *reconnect) fail(failure *Error) (round bool) {
	r.failed[r.at] = failure
	r.tries++
	return r.tries%len(r.c.servers) == 0
}

// failOver handles a failed attempt. It returns nil if the next server should be tried, and otherwise the final error.
func (r *reconnect) failOver(ctx context.Context, failure *Error) *Error {
	if !canRetry(failure, false) {
		return failure
	}
	if round := r.fail(failure); !round {
		return nil
	}
	return r.nextRound(ctx, failure)
}

// nextRound pauses before a call tries all servers again. If the call should give up instead,
// nextRound returns the final error.
func (r *reconnect) nextRound(ctx context.Context, failure *Error) *Error {
	limit := r.c.cfg.RepeatFor
	switch {
	case r.failed.starting():
		limit = max(limit, r.c.cfg.CallTimeout) // servers start and stop quickly
	case r.tries < maxRounds*len(r.c.servers):
		limit = max(limit, r.c.cfg.CallTimeout) // allow a full timeout for an unresponsive server
	}
	if time.Since(r.lastAnswer) >= limit {
		return r.failed.join(r.c.servers)
	}
	return r.pause(ctx, failure)
}

// wait pauses before a stream reconnects. It returns the final error if the failure is permanent, the time limit is
// exceeded, or ctx is done.
func (r *reconnect) wait(ctx context.Context, failure *Error) *Error {
	if !failure.Retryable {
		return failure
	}
	r.fail(failure)
	if limit := r.c.cfg.ReconnectFor; limit >= 0 && time.Since(r.lastAnswer) >= limit {
		return r.failed.join(r.c.servers)
	}
	return r.pause(ctx, failure)
}

// pause sleeps for a backoff delay that grows with each round of attempts.
func (r *reconnect) pause(ctx context.Context, failure *Error) *Error {
	rounds := (r.tries - 1) / len(r.c.servers)
	select {
	case <-time.After(pause(r.c.cfg.MinBackoff, r.c.cfg.MaxBackoff, rounds, rand.Float64())):
		return nil
	case <-ctx.Done():
		return translate(ctx, failure.Op, failure.ID, ctx.Err())
	}
}

// pause returns a random duration between 0 and a limit ("full jitter"). The limit starts at
// shortest and doubles with each failure, up to longest.
func pause(shortest, longest time.Duration, failures int, random float64) time.Duration {
	limit := shortest
	for range failures {
		if limit >= longest/2 {
			limit = longest
			break
		}
		limit *= 2
	}
	return time.Duration(random * float64(min(limit, longest)))
}
