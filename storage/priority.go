package storage

import "context"

// Priority decides which requests are sent first while the state store is busy.
type Priority int

// The priorities, from highest to lowest. The zero value is PriorityNormal.
const (
	// PriorityLease is for leases and the record of owners. These requests never wait for others.
	PriorityLease Priority = iota - 1
	// PriorityNormal is for requests that a caller or a transfer waits for, such as claims and ends.
	PriorityNormal
	// PriorityProgress is for the progress of running transfers.
	PriorityProgress
	// PriorityBackground is for requests that nothing waits for, such as reading ended records.
	PriorityBackground
)

type priorityKey struct{}

// WithPriority returns a context whose requests to the state store have priority p.
func WithPriority(ctx context.Context, p Priority) context.Context {
	return context.WithValue(ctx, priorityKey{}, p)
}

// PriorityOf returns the priority of ctx, PriorityNormal if none was set.
func PriorityOf(ctx context.Context) Priority {
	p, _ := ctx.Value(priorityKey{}).(Priority)
	return p
}
