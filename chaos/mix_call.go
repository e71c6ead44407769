package chaos

import (
	"context"
	"errors"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// callTimeout is the timeout for each attempt of an API call. It is also how long new attempts keep being started.
const callTimeout = 30 * time.Second

// say makes an API call, trying each live node in turn until the call either succeeds or is definitely rejected. It
// records each attempt in the history.
func say[T any](ctx context.Context, l *mixLoad, call history.Call, ask func(context.Context, *nodes.Node) (T, error)) (T, error) {
	var answer T
	var err error
	unanswered := inTurn(ctx, l.m.c.Live, func(ctx context.Context, n *nodes.Node) bool {
		e := history.Event{At: l.m.rec.Now(), Node: n.Name, Life: n.Life()}
		answer, err = ask(ctx, n)
		c := call
		c.Outcome, c.Code = outcomeOfCall(call.Op, err)
		if t, ok := any(answer).(*pb.Transfer); ok && err == nil {
			c.Status = t.GetStatus().String()
		}
		e.End = l.m.rec.Now()
		e.Call = &c
		l.m.rec.Add(e)
		return c.Outcome != history.Unknown || c.Code == "transfer.not_found"
	})
	if unanswered != nil {
		var none T
		return none, unanswered
	}
	return answer, err
}

// inTurn calls attempt for each live node in turn until attempt reports a response. It returns an error if callTimeout
// elapses or ctx is done first.
func inTurn(ctx context.Context, live func() []*nodes.Node, attempt func(context.Context, *nodes.Node) bool) error {
	retrying, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for {
		for _, n := range live() {
			if retrying.Err() != nil {
				break
			}
			// Give each attempt its own full timeout. With a shared deadline, the last attempt could time out early,
			// and the checks would wrongly blame its node.
			whole, cancel := context.WithTimeout(ctx, callTimeout)
			answered := attempt(whole, n)
			cancel()
			if answered {
				return nil
			}
		}
		if err := nodes.Idle(retrying, 5*nodes.Glance); err != nil {
			return err
		}
	}
}

// insist is like say, but retries until the call succeeds or is rejected, or ctx is done.
func insist[T any](ctx context.Context, l *mixLoad, call history.Call, ask func(context.Context, *nodes.Node) (T, error)) (T, error) {
	for {
		answer, err := say(ctx, l, call, ask)
		if outcome, _ := outcomeOfCall(call.Op, err); outcome != history.Unknown || ctx.Err() != nil {
			return answer, err
		}
	}
}

// outcomeOfCall returns the outcome and error code of a call that returned err.
func outcomeOfCall(call string, err error) (history.Outcome, string) {
	if err == nil {
		return history.OK, ""
	}
	refused, ok := errors.AsType[*client.Error](err)
	if !ok {
		return history.Unknown, ""
	}
	// The outcome of a delete that returns "not found" is unknown, because an earlier attempt may have succeeded
	// without us seeing the response.
	gone := call == "delete" && refused.Code == "transfer.not_found"
	if gone || refused.Retryable || refused.Err != nil || refused.Code == client.CodeInternal {
		return history.Unknown, refused.Code
	}
	return history.Refused, refused.Code
}
