package syncio

import (
	"context"

	"godwit/storage"
	"godwit/syncs/internal/filework"
)

// Guard is called before each attempt to change a place, and may block. Its error stops the work. It may be nil.
type Guard func(ctx context.Context) error

func (g Guard) check(ctx context.Context) error {
	if g == nil {
		return nil
	}
	return filework.Stop(g(ctx))
}

// fence returns a context in which the backends call the guard.
func (g Guard) fence(ctx context.Context) context.Context {
	return storage.WithPrecondition(ctx, func() error { return g.check(ctx) })
}
