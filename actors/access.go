package actors

import (
	"context"

	"godwit/actors/internal/job"
	"godwit/internal/webhook"
	"godwit/transfer/errcode"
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

// Access returns the rules of the System, so that a template can be refused before it is used.
func (s *System) Access() Access { return s.cfg.Access }

// checkNewURL checks the URL of a change, which is nil if the URL stays the same.
func checkNewURL(rules Access, url *string) *errcode.Error {
	if url == nil {
		return nil
	}
	return rules.CheckURL(*url)
}

// checkedResolver refuses the URLs from a resolver that a user could not have set.
type checkedResolver struct {
	resolver job.Resolver
	rules    Access
}

// Resolve implements job.Resolver.
func (r checkedResolver) Resolve(ctx context.Context, question webhook.Delivery) (webhook.Resolution, error) {
	found, err := r.resolver.Resolve(ctx, question)
	if err != nil {
		return found, err
	}
	if e := checkNewURL(r.rules, found.URL); e != nil {
		return webhook.Resolution{}, e
	}
	return found, nil
}

// allowAll is the Access without rules.
type allowAll struct{}

func (allowAll) Check(*request.Spec) *errcode.Error  { return nil }
func (allowAll) CheckURL(string) *errcode.Error      { return nil }
func (allowAll) CheckTask(*task.Spec) *errcode.Error { return nil }
