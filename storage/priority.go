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

type priorityKey struct{}

// WithPriority returns a context whose requests to the state store have priority p.
func WithPriority(ctx context.Context, p Priority) context.Context {
	if PriorityOf(ctx) == p {
		return ctx
	}
	return context.WithValue(ctx, priorityKey{}, p)
}

// PriorityOf returns the priority of ctx, or PriorityNormal if none was set.
func PriorityOf(ctx context.Context) Priority {
	p, _ := ctx.Value(priorityKey{}).(Priority)
	return p
}

type preconditionKey struct{}

// WithPrecondition returns a context whose writes are sent only while check returns nil. A store
// that delays or repeats a write calls [CheckPrecondition] before each attempt.
func WithPrecondition(ctx context.Context, check func() error) context.Context {
	return context.WithValue(ctx, preconditionKey{}, check)
}

// CheckPrecondition evaluates ctx's precondition. It returns nil if there is none.
func CheckPrecondition(ctx context.Context) error {
	if check, ok := ctx.Value(preconditionKey{}).(func() error); ok {
		return check()
	}
	return nil
}
