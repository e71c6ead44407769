package storage

import "context"

// Priority decides which requests are sent first while the state store is busy.
type Priority int

// The priorities, from highest to lowest. The zero value is PriorityNormal.
const (
	// PriorityLease is for reading and writing leases and the ownership record. These requests are never queued behind
	// others.
	PriorityLease Priority = iota - 2
	// PriorityHandover is for the requests that move a running transfer to another node. The transfer is stalled until
	// several such requests have completed, so they are sent ahead of PriorityNormal requests.
	PriorityHandover
	// PriorityNormal is for requests that block a caller or a transfer, such as claiming a transfer or recording its
	// result.
	PriorityNormal
	// PriorityCreate is for creating a transfer's initial record. It ranks below PriorityNormal, so that submitting
	// many new transfers does not delay existing ones.
	PriorityCreate
	// PriorityProgress is for saving the progress of running transfers.
	PriorityProgress
	// PriorityBackground is for requests that block nothing, such as reading the records of finished jobs.
	PriorityBackground
)

// scope says when the requests of a context may be sent. It travels in the context because both fields are needed in
// HTTP transports, below the SDKs of object stores. A derived context gets a changed copy.
type scope struct {
	priority Priority
	// precondition may be nil.
	precondition func() error
}

type scopeKey struct{}

func scopeOf(ctx context.Context) scope {
	s, _ := ctx.Value(scopeKey{}).(scope)
	return s
}

func withScope(ctx context.Context, s scope) context.Context {
	return context.WithValue(ctx, scopeKey{}, s)
}

// WithPriority returns a context whose requests to the state store have priority p.
func WithPriority(ctx context.Context, p Priority) context.Context {
	s := scopeOf(ctx)
	if s.priority == p {
		return ctx
	}
	return withScope(ctx, scope{priority: p, precondition: s.precondition})
}

// PriorityOf returns the priority of ctx, or PriorityNormal if none was set.
func PriorityOf(ctx context.Context) Priority { return scopeOf(ctx).priority }

// WithPrecondition returns a context whose writes are sent only while check returns nil. A store
// that delays or repeats a write calls [CheckPrecondition] before each attempt.
func WithPrecondition(ctx context.Context, check func() error) context.Context {
	return withScope(ctx, scope{priority: PriorityOf(ctx), precondition: check})
}

// CheckPrecondition evaluates ctx's precondition. It returns nil if there is none.
func CheckPrecondition(ctx context.Context) error {
	if check := scopeOf(ctx).precondition; check != nil {
		return check()
	}
	return nil
}
