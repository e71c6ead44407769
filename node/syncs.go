package node

import (
	"context"

	"godwit/node/access"
	"godwit/node/api"
	"godwit/transfer/tree"
)

// checkedSyncs adds the check that needs the node's file system.
type checkedSyncs struct{ api.Syncs }

// Create implements [api.Syncs].
func (s checkedSyncs) Create(ctx context.Context, spec *tree.Spec, replace, run bool) (*tree.State, error) {
	if e := access.CheckOverlap(spec); e != nil {
		return nil, e
	}
	return s.Syncs.Create(ctx, spec, replace, run)
}
