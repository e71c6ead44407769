package syncio

import (
	"context"

	"godwit/storage"
	"godwit/transfer/errcode"
)

// fenced returns a context in which the backends call the Guard hook before each attempt to change
// the destination.
func (p *page) fenced(ctx context.Context) context.Context {
	return storage.WithPrecondition(ctx, func() error { return p.guard(ctx) })
}

// replacedETag returns the version of the object that the entry replaces, or "" if there is none.
func (t *task) replacedETag() string {
	if t.Destination == nil {
		return ""
	}
	return t.Destination.ETag
}

// overtaken handles a write that was refused because another writer has changed the destination. It
// returns a temporary error, and the next attempt replaces what the destination has now. A node whose
// run was taken over makes no such attempt, because the Guard hook is called after this look.
func (t *task) overtaken(ctx context.Context) error {
	now, err := t.destination.stat(ctx, t.Path)
	if err != nil {
		return err
	}
	t.Destination = now
	return errcode.Errorf(errcode.StatusRetry, "another writer keeps changing the object at the destination")
}
