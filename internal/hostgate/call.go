package hostgate

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"godwit/transfer/hostlimit"
)

// Side says which end of a copy within one host a request is for.
type Side int

// The sides. Single is for all other requests.
const (
	Single Side = iota
	Source
	Destination
	sides
)

// Call describes one call of a backend, which may send any number of requests.
type Call struct {
	// Host is for the requests that name none.
	Host  hostlimit.Key
	Login Login
	Side  Side
	// Writes is set if the call changes something.
	Writes bool
	// Patience is how long a ban may last before the requests fail without being sent, or 0 for the default.
	Patience time.Duration
	// Recheck, if not nil, is called after a request has waited. Its error keeps the request from being sent.
	Recheck func(context.Context) error
}

type call struct {
	Call
	gates *Gates
	works []work
	// latest is the request that was admitted last.
	latest atomic.Pointer[Pass]
	// outer is the call that has made this one, as an upload opens its source, or nil.
	outer *call
	// innerWaiting counts the waiting requests of such inner calls. innerSince is when the last one came.
	innerWaiting int
	innerSince   time.Time
}

// work identifies the requests that share limits of their own.
type work struct {
	namespace, name string
	limits          hostlimit.Limits
}

// keyAt returns the key of the gate for this work at a host. For the zero work that is the host.
func (w work) keyAt(host hostlimit.Key) hostlimit.Key {
	if w == (work{}) {
		return host
	}
	return host.ForWork(w.namespace+"/"+w.name, w.limits)
}

type callKey struct{}

// Context returns a context whose requests pass the gates.
func (gs *Gates) Context(ctx context.Context, c Call) context.Context {
	outer := callOf(ctx)
	if outer != nil && (outer.gates != gs || outer.latest.Load() == nil) {
		outer = nil // it holds no connection here
	}
	return context.WithValue(ctx, callKey{}, &call{Call: c, gates: gs, outer: outer})
}

// WithLimits adds limits to a context from [Gates.Context] that has sent no request yet. At each host, the calls
// of a namespace that have the same name and limits share them.
func WithLimits(ctx context.Context, name string, limits hostlimit.Limits) context.Context {
	c := callOf(ctx)
	if c == nil || limits == (hostlimit.Limits{}) {
		return ctx
	}
	w := work{namespace: c.Login.Namespace, name: name, limits: limits}
	works := append(slices.Clip(c.works), w)
	return context.WithValue(ctx, callKey{}, &call{Call: c.Call, gates: c.gates, outer: c.outer, works: works})
}

func callOf(ctx context.Context) *call {
	c, _ := ctx.Value(callKey{}).(*call)
	return c
}

func (c *call) usedGate(g *gate) bool { return c.latest.Load().gate == g }

// Latest returns the pass of the last request that the call of ctx has sent, or nil.
func Latest(ctx context.Context) *Pass {
	if c := callOf(ctx); c != nil {
		return c.latest.Load()
	}
	return nil
}

// Nested returns the context for a request that a call sends while it keeps a response open.
func Nested(ctx context.Context) context.Context {
	if Latest(ctx) == nil {
		return ctx
	}
	c := callOf(ctx)
	return context.WithValue(ctx, callKey{}, &call{Call: c.Call, gates: c.gates, outer: c, works: c.works})
}

// Continue returns a copy of ctx whose requests belong to the call of an earlier context.
func Continue(ctx, earlier context.Context) context.Context {
	return context.WithValue(ctx, callKey{}, callOf(earlier))
}
