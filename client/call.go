package client

import (
	"context"
	"errors"
	"net/http"
	"time"

	"google.golang.org/protobuf/proto"
)

// largeRequest is the size in bytes above which the server may queue a request behind other large requests.
const largeRequest = 3 << 19

// operation describes a call, for error messages and for failover.
type operation struct {
	name, id string
	// nonIdempotent marks calls that are unsafe to execute twice. They are retried on another server only if they are
	// known not to have been executed.
	nonIdempotent bool
	// noTimeout disables the call timeout, for responses that can take arbitrarily long.
	noTimeout bool
	// firstSent is the start time of the call's first attempt. It is zero during that attempt.
	firstSent time.Time
}

// call sends req to each server in turn, starting with the one that responded most recently. It retries for a few
// rounds, or for as long as the configuration allows. Answer must be the response type of the RPC method that accepts
// req.
func call[Answer proto.Message](ctx context.Context, c *Client, op operation, req proto.Message) (Answer, error) {
	answer, err := c.cfg.Intercept(ctx, req, func() (proto.Message, error) { return c.call(ctx, op, req) })
	if err != nil {
		var none Answer
		return none, err
	}
	return answer.(Answer), nil
}

func (c *Client) call(ctx context.Context, op operation, req proto.Message) (proto.Message, error) {
	r := newReconnect(c)
	began := time.Now()
	for {
		answer, waited, err := c.try(ctx, r.next(), op, req)
		if err == nil {
			r.ok()
			return answer, nil
		}
		op.firstSent = began
		if waited {
			r.reset() // the server was reachable until this failure
		}
		failure := translate(ctx, op.name, op.id, err)
		if !canRetry(failure, op.nonIdempotent) {
			return nil, failure
		}
		if final := r.failOver(ctx, failure); final != nil {
			return nil, final
		}
	}
}

// try makes a single attempt on server s. If it fails, waited reports whether this was a call without a timeout that
// had already been blocked for at least Config.CallTimeout, as opposed to one that failed promptly.
func (c *Client) try(ctx context.Context, s *server, op operation, req proto.Message) (answer proto.Message, waited bool, err error) {
	if op.noTimeout {
		return c.tryWhileResponsive(ctx, s, op, req)
	}
	timeout := c.cfg.CallTimeout
	if proto.Size(req) > largeRequest {
		timeout *= 10
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answer, err = s.unary(ctx, req, op.firstSent)
	return answer, false, err
}

// tryWhileResponsive is like try for a call without a timeout. It gives up once s stops responding to health checks, as
// a frozen process does.
func (c *Client) tryWhileResponsive(ctx context.Context, s *server, op operation, req proto.Message) (answer proto.Message, waited bool, err error) {
	began := time.Now()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		if c.awaitUnresponsive(ctx, s) {
			cancel(errUnresponsive)
		}
	}()
	answer, err = s.unary(ctx, req, op.firstSent)
	if err != nil && errors.Is(context.Cause(ctx), errUnresponsive) {
		return nil, false, errUnresponsive
	}
	return answer, err != nil && time.Since(began) >= c.cfg.CallTimeout, err
}

// awaitUnresponsive checks the health of s until it does not respond in time, or until ctx is done and it returns false.
func (c *Client) awaitUnresponsive(ctx context.Context, s *server) bool {
	interval := max(c.cfg.CallTimeout/2, time.Second)
	for {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(interval):
		}
		checking, stop := context.WithTimeout(ctx, interval)
		_ = c.checkReady(checking, s.base) // any response will do
		stop()
		if errors.Is(checking.Err(), context.DeadlineExceeded) && ctx.Err() == nil {
			return true
		}
	}
}

var errUnresponsive = errors.New("server stopped responding")

// canRetry reports whether a failed call may be repeated. A call that was not executed may always
// be repeated. A call with an unknown outcome may be repeated only if it is idempotent.
func canRetry(failure *Error, nonIdempotent bool) bool {
	if errors.Is(failure.Err, http.ErrServerClosed) {
		return false
	}
	if failure.Code == CodeUnreachable || failure.Code == codeNodeUnreachable {
		return !nonIdempotent || notSent(failure.Err)
	}
	return failure.notExecuted()
}
