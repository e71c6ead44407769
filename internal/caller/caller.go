// Package caller stores the caller's name, namespace and preferences in a request context.
package caller

import (
	"context"

	"godwit/transfer/namespace"
)

type (
	namespaceKey struct{}
	nameKey      struct{}
	userKey      struct{}
	queueKey     struct{}
)

// WithNamespace returns a context for work in the namespace ns, which must be a valid name.
func WithNamespace(ctx context.Context, ns string) context.Context {
	return context.WithValue(ctx, namespaceKey{}, ns)
}

// Namespace returns the namespace of a context, and the default namespace if it has none.
func Namespace(ctx context.Context) string {
	if ns, _ := ctx.Value(namespaceKey{}).(string); ns != "" {
		return ns
	}
	return namespace.Default
}

// Qualify returns the qualified form of a plain id in the namespace of a context.
func Qualify(ctx context.Context, id string) string { return namespace.Qualify(Namespace(ctx), id) }

// WithName returns a context for a request of the named caller.
func WithName(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, nameKey{}, name)
}

// Name returns the name of the caller of a context, and "" if the caller has none.
func Name(ctx context.Context) string {
	name, _ := ctx.Value(nameKey{}).(string)
	return name
}

// WithUser returns a context for a request of a caller who has the given user name.
func WithUser(ctx context.Context, user string) context.Context {
	return context.WithValue(ctx, userKey{}, user)
}

// User returns the caller's user name, or "". It is for display only; use [Name] to identify the caller.
func User(ctx context.Context) string {
	user, _ := ctx.Value(userKey{}).(string)
	return user
}

// WithQueueing returns a context in which a new transfer is queued, instead of rejected, if its bucket is unavailable.
func WithQueueing(ctx context.Context) context.Context {
	return context.WithValue(ctx, queueKey{}, true)
}

// WantsQueueing reports whether ctx comes from [WithQueueing].
func WantsQueueing(ctx context.Context) bool { return ctx.Value(queueKey{}) != nil }
