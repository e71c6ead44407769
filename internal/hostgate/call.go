package hostgate

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"godwit/transfer/hostlimit"
)

// Side identifies whether a request reads the source or writes the destination of a same-host copy.
type Side int

// Side values. Single is for requests that are not part of a same-host copy.
const (
	Single Side = iota
	Source
	Destination
	sides
)

// Call describes a single call to a backend, which may send any number of requests.
type Call struct {
	// Host is the default for requests that leave [Request.Host] empty.
	Host  hostlimit.Key
	Login Login
	Side  Side
	// Writes is set if the call modifies data on the host.
	Writes bool
	// MaxBanWait is how long requests wait for a ban to end before failing without being sent, or 0 for the default.
	MaxBanWait time.Duration
	// NoRepeats prevents late requests from being sent again; see [StartRace].
	NoRepeats bool
	// Connections, if not 0, is the default connection limit of the login. Any configured limit replaces it.
	Connections int
	// Recheck, if not nil, is called after a request had to wait, to revalidate the caller's preconditions, such as the
	// node's lease. If it fails, the request is not sent.
	Recheck func(context.Context) error
}

// call is a [Call] in progress. It is stored in the context of its requests.
type call struct {
	Call
	gates *Gates
	works []work
	// latest is the most recently admitted request.
	latest atomic.Pointer[Pass]
	// outer is the enclosing call, or nil. Calls are nested when, for example, an upload opens its source while holding
	// a connection to its destination.
	outer *call
	// innerWaiting counts the queued requests of nested calls. innerSince is when the last of them was queued.
	innerWaiting int
	innerSince   time.Time
}

// work identifies a transfer, sync or remote that has its own limits, shared by all its requests.
type work struct {
	namespace, name string
	limits          hostlimit.Limits
}

// keyAt returns the key of the gate that enforces the job's own limits at host. If w is zero, there are no such limits,
// and it returns host itself.
func (w work) keyAt(host hostlimit.Key) hostlimit.Key {
	if w == (work{}) {
		return host
	}
	return host.ForWork(w.namespace+"/"+w.name, w.limits)
}

// Context returns a context whose requests are subject to the host limits.
func (gs *Gates) Context(ctx context.Context, c Call) context.Context {
	outer := callOf(ctx)
	if outer != nil && (outer.gates != gs || outer.latest.Load() == nil) {
		outer = nil // the outer call holds no connection at these gates, so it cannot block this call
	}
	return withCall(ctx, &call{Call: c, gates: gs, outer: outer})
}

// WithLimits adds job-specific limits to a context returned by [Gates.Context]. The context must not have been used for
// a request yet. The limits apply per host, and are shared by all calls in a namespace that pass the same name and
// limits.
func WithLimits(ctx context.Context, name string, limits hostlimit.Limits) context.Context {
	c := callOf(ctx)
	if c == nil || limits == (hostlimit.Limits{}) {
		return ctx
	}
	w := work{namespace: c.Login.Namespace, name: name, limits: limits}
	works := append(slices.Clip(c.works), w)
	return withCall(ctx, &call{Call: c.Call, gates: c.gates, outer: c.outer, works: works})
}

func callOf(ctx context.Context) *call { return scopeOf(ctx).call }

func withCall(ctx context.Context, c *call) context.Context {
	return withScope(ctx, func(s *scope) { s.call = c })
}

func (c *call) usedGate(g *gate) bool { return c.latest.Load().gate == g }

// Latest returns the [Pass] of the most recent request sent by the call in ctx, or nil if there is none.
func Latest(ctx context.Context) *Pass {
	if c := callOf(ctx); c != nil {
		return c.latest.Load()
	}
	return nil
}

// Nested returns the context for a request that a call sends while it keeps a response open. It records that the open
// response depends on the new request, so that the gate can prevent a deadlock.
func Nested(ctx context.Context) context.Context {
	if Latest(ctx) == nil {
		return ctx
	}
	c := callOf(ctx)
	return withCall(ctx, &call{Call: c.Call, gates: c.gates, outer: c, works: c.works})
}

// Continue returns a copy of ctx whose requests are attributed to the same [Call] as those of an earlier context.
func Continue(ctx, earlier context.Context) context.Context {
	return withCall(ctx, callOf(earlier))
}
