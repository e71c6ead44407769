package network

import (
	"context"
	"time"
)

// scope describes the request that is made with a context. It travels in the context because net/http passes nothing
// else to a dialer, which may have to log in at a proxy. Any pointer may be nil.
type scope struct {
	exchange *Exchange
	conns    *connTracker
	// forwarded is the server of a request that a proxy forwards. The dialer is given only the proxy's address.
	forwarded *Target
	login     *LoginAttempt
	// retried and optional are set by [Retried] and [Optional].
	retried  time.Time
	optional bool
}

type scopeKey struct{}

func scopeOf(ctx context.Context) scope {
	if s, ok := ctx.Value(scopeKey{}).(*scope); ok {
		return *s
	}
	return scope{}
}

// withScope returns a context with a changed copy of ctx's scope.
func withScope(ctx context.Context, change func(*scope)) context.Context {
	s := scopeOf(ctx)
	change(&s)
	return context.WithValue(ctx, scopeKey{}, &s)
}
