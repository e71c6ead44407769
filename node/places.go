package node

import (
	"context"
	"iter"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
)

// listPlace implements [api.Places] with the settings of the namespace, or of the calling command.
func (n *Node) listPlace(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	scope := n.scopes.in(ctx)
	backends := scope.backends
	if n.callers != nil {
		backends = n.callers.OfRequest(ctx)
	}
	opts.Skip = scope.rules.Hidden(at.URL())
	return walk.Place(ctx, backends, at, opts)
}
