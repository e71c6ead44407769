// Package access defines which files, objects and servers a transfer or task may access. The engine enforces these
// rules on everything it creates, modifies or inspects, whether the request comes from the API, a task, a warm set or
// a resolver.
package access

import (
	"context"

	"godwit/internal/caller"
	"godwit/internal/webhook"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Rules is the set of access rules for one namespace. Each method returns nil or a newly allocated error.
type Rules interface {
	// Check checks a normalized transfer.
	Check(ctx context.Context, spec *request.Spec) *errcode.Error
	// CheckURL checks a new URL for an existing transfer.
	CheckURL(url string) *errcode.Error
	// CheckTask returns an error if the rules do not permit the task. spec may be nil.
	CheckTask(spec *task.Spec) *errcode.Error
}

// Namespaces returns the current rules of a namespace. It must be safe for concurrent use and must
// not block.
type Namespaces func(ns string) Rules

// Of returns the rules for the namespace of the given qualified record ID.
func (rules Namespaces) Of(id string) Rules { return rules(namespace.Of(id)) }

// CheckTask checks a task against the rules of namespace ns.
func (rules Namespaces) CheckTask(ns string, spec *task.Spec) *errcode.Error {
	return rules(ns).CheckTask(spec)
}

// CheckNewURL checks the URL in an update. A nil url means that the URL is unchanged.
func CheckNewURL(rules Rules, url *string) *errcode.Error {
	if url == nil {
		return nil
	}
	return rules.CheckURL(*url)
}

// Resolver wraps a URL resolver and rejects any resulting URL that a user would not be allowed to set.
type Resolver struct {
	Unchecked interface {
		Resolve(ctx context.Context, question webhook.Delivery) (webhook.Resolution, error)
	}
	Rules Namespaces
}

// Resolve implements transferactor.Resolver.
func (r Resolver) Resolve(ctx context.Context, question webhook.Delivery) (webhook.Resolution, error) {
	found, err := r.Unchecked.Resolve(ctx, question)
	if err != nil {
		return found, err
	}
	if e := CheckNewURL(r.Rules(caller.Namespace(ctx)), found.URL); e != nil {
		return webhook.Resolution{}, e
	}
	return found, nil
}

// AllowAll is a [Rules] that permits everything.
type AllowAll struct{}

// Check implements [Rules].
func (AllowAll) Check(context.Context, *request.Spec) *errcode.Error { return nil }

// CheckURL implements [Rules].
func (AllowAll) CheckURL(string) *errcode.Error { return nil }

// CheckTask implements [Rules].
func (AllowAll) CheckTask(*task.Spec) *errcode.Error { return nil }
