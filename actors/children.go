package actors

import (
	"context"

	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer/current"
	"godwit/transfer/request"
)

// Batches and warm sets need to create, watch and compare transfers, but the packages that implement these operations
// import shardactor. These adapters break the import cycle.

// childEngine implements [children.Engine].
type childEngine struct{ *System }

// Start implements [children.Engine].
func (l childEngine) Start(ctx context.Context, spec request.Spec, replace bool) (*record.View, bool, error) {
	return l.intake.CreateAccepted(ctx, spec, true, replace)
}

// WithPrefix implements [children.Engine].
func (l childEngine) WithPrefix(ctx context.Context, prefix string) ([]string, error) {
	return l.lists.WithPrefix(ctx, prefix)
}

// warmNode implements warmactor.Node.
type warmNode struct{ *System }

// DeleteCompletion deletes a completion group. It keeps an unreadable group, because no user asked to delete it.
func (w warmNode) DeleteCompletion(ctx context.Context, id string) error {
	return w.Requests.DeleteCompletion(ctx, id, false)
}

func (w warmNode) IsCurrent(ctx context.Context, spec request.Spec, remembered *current.Remembered) (bool, *current.Source, error) {
	c, err := w.inspector.Compare(ctx, spec, remembered, current.Policy{TrustHidden: true})
	return c.Unchanged, c.Source, err
}

func (w warmNode) RemoveResult(ctx context.Context, d *request.Spec) error {
	if err := w.cfg.stores().For(ctx).DestinationStore(d).Remove(ctx, backend.At(d.Destination.URL())); err != nil {
		return backend.StoreError(err)
	}
	return nil
}
