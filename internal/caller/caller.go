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

// WithNamespace returns a context that carries the namespace ns, which must be a valid name.
func WithNamespace(ctx context.Context, ns string) context.Context {
	return context.WithValue(ctx, namespaceKey{}, ns)
}

// Namespace returns the context's namespace, or the default namespace if none is set.
func Namespace(ctx context.Context) string {
	if ns, _ := ctx.Value(namespaceKey{}).(string); ns != "" {
		return ns
	}
	return namespace.Default
}

// Qualify qualifies a plain id with the context's namespace.
func Qualify(ctx context.Context, id string) string { return namespace.Qualify(Namespace(ctx), id) }

// WithName returns a context that carries the caller's name.
func WithName(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, nameKey{}, name)
}

// Name returns the caller's name, or "" if none is set.
func Name(ctx context.Context) string {
	name, _ := ctx.Value(nameKey{}).(string)
	return name
}

// WithUser returns a context that carries the caller's user name.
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
