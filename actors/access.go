package actors

import (
	"context"

	"godwit/actors/internal/job"
	"godwit/internal/caller"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Access has the rules for the files, objects and servers that transfers and tasks may name. The
// System applies them to everything that it creates, changes or inspects, whoever asks for it: the
// API, a task, a warm set or a resolver. Each method returns nil or a new error.
type Access interface {
	// Check checks a normalized transfer.
	Check(spec *request.Spec) *errcode.Error
	// CheckURL checks the new URL of an existing transfer.
	CheckURL(url string) *errcode.Error
	// CheckTask checks a task, which may be nil.
	CheckTask(spec *task.Spec) *errcode.Error
}

// Scopes provides the current access rules and backends of each namespace. Its methods must be safe
// for concurrent use and must not block.
type Scopes interface {
	// Access returns the rules of a namespace.
	Access(ns string) Access
	// Backends returns backends that are restricted by the rules of a namespace.
	Backends(ns string) *backend.Resolver
}

// accessOf returns the rules for the record with a qualified id.
func (c *Config) accessOf(id string) Access { return c.accessIn(namespace.Of(id)) }

// accessIn returns the rules of a namespace.
func (c *Config) accessIn(ns string) Access {
	if c.Scopes == nil {
		return c.Access
	}
	return c.Scopes.Access(ns)
}

func (c *Config) checkTask(ns string, spec *task.Spec) *errcode.Error {
	return c.accessIn(ns).CheckTask(spec)
}

// checkNewURL checks the URL of a change, which is nil if the URL stays the same.
func checkNewURL(rules Access, url *string) *errcode.Error {
	if url == nil {
		return nil
	}
	return rules.CheckURL(*url)
}

// checkedResolver rejects a resolver's URL if a user would not be allowed to set that URL.
type checkedResolver struct {
	resolver job.Resolver
	rules    func(ns string) Access
}

// Resolve implements job.Resolver.
func (r checkedResolver) Resolve(ctx context.Context, question webhook.Delivery) (webhook.Resolution, error) {
	found, err := r.resolver.Resolve(ctx, question)
	if err != nil {
		return found, err
	}
	if e := checkNewURL(r.rules(caller.Namespace(ctx)), found.URL); e != nil {
		return webhook.Resolution{}, e
	}
	return found, nil
}

// allowAll is the Access without rules.
type allowAll struct{}

func (allowAll) Check(*request.Spec) *errcode.Error  { return nil }
func (allowAll) CheckURL(string) *errcode.Error      { return nil }
func (allowAll) CheckTask(*task.Spec) *errcode.Error { return nil }
