package hostgate

import "context"

// scope describes the requests that are made with a context. It travels in the context because the SDKs of object stores
// stand between the callers that know these facts and the transports that call [Enter]. Any pointer may be nil.
type scope struct {
	call  *call
	job   *Job
	class *classValue
	check *check
	// timer is the innermost timer that is suspended while a request is queued.
	timer *Timer
	// beforeGET and isLookup are set by [BeforeGET] and [ForLookup].
	beforeGET, isLookup bool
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
