// Package caller stores the caller of a request in the request's context.
package caller

import (
	"cmp"
	"context"

	"godwit/transfer/namespace"
)

// Info describes the caller of a request. The zero value is an unnamed caller in the default namespace.
type Info struct {
	// Namespace is a valid name, or "" for the default namespace.
	Namespace string
	// Name identifies the caller. User is for display only.
	Name, User string
	// WantsQueueing makes the request queue a new transfer, instead of rejecting it, if its bucket is unavailable.
	WantsQueueing bool
}

type infoKey struct{}

// With returns a context that carries info.
func With(ctx context.Context, info Info) context.Context {
	return context.WithValue(ctx, infoKey{}, info)
}

func from(ctx context.Context) Info {
	info, _ := ctx.Value(infoKey{}).(Info)
	return info
}

// WithNamespace returns a context for the same caller in the namespace ns, which must be a valid name.
func WithNamespace(ctx context.Context, ns string) context.Context {
	info := from(ctx)
	info.Namespace = ns
	return With(ctx, info)
}

// WithQueueing returns a context for the same caller with [Info.WantsQueueing] set.
func WithQueueing(ctx context.Context) context.Context {
	info := from(ctx)
	info.WantsQueueing = true
	return With(ctx, info)
}

// Namespace returns the context's namespace, or the default namespace if none is set.
func Namespace(ctx context.Context) string { return cmp.Or(from(ctx).Namespace, namespace.Default) }

// Qualify qualifies a plain id with the context's namespace.
func Qualify(ctx context.Context, id string) string { return namespace.Qualify(Namespace(ctx), id) }

// Name returns the caller's name, or "" if none is set.
func Name(ctx context.Context) string { return from(ctx).Name }

// User returns the caller's user name, or "". It is for display only; use [Name] to identify the caller.
func User(ctx context.Context) string { return from(ctx).User }

// WantsQueueing returns [Info.WantsQueueing].
func WantsQueueing(ctx context.Context) bool { return from(ctx).WantsQueueing }
