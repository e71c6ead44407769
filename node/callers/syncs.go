package callers

import (
	"context"

	"godwit/actors/record"
	"godwit/node/api"
	"godwit/transfer/errcode"
	"godwit/transfer/tree"
)

// Syncs returns syncs that work with the settings of the command that creates, starts or ends a run.
func (r *Registry) Syncs(next api.Syncs) api.Syncs { return syncs{Syncs: next, registry: r} }

type syncs struct {
	api.Syncs
	registry *Registry
}

// Create implements [api.Syncs].
func (s syncs) Create(ctx context.Context, spec *tree.Spec, replace, run bool) (*tree.State, error) {
	c := callerOf(ctx)
	if c == nil {
		return nil, errcode.Errorf(errcode.State, "%s", OtherVersion)
	}
	spec.Template.Settings = c.settings.fingerprint(&spec.Template)
	id := record.SyncWorkID(spec.Name)
	added := s.registry.assign(c, id, !s.registry.hasOtherWorker(c, id))
	state, err := s.Syncs.Create(ctx, spec, replace, run)
	if err != nil && added && ctx.Err() == nil {
		s.registry.unassign(c, id)
	}
	return state, err
}

// assign records that the command of a request works on a sync.
func (s syncs) assign(ctx context.Context, name string) {
	if c := callerOf(ctx); c != nil {
		s.registry.assign(c, record.SyncWorkID(name), false)
	}
}

// Run implements [api.Syncs].
func (s syncs) Run(ctx context.Context, name string, dryRun bool) (*tree.State, error) {
	s.assign(ctx, name)
	return s.Syncs.Run(ctx, name, dryRun)
}

// Resume implements [api.Syncs].
func (s syncs) Resume(ctx context.Context, name string) (*tree.State, error) {
	s.assign(ctx, name)
	return s.Syncs.Resume(ctx, name)
}

// Approve implements [api.Syncs].
func (s syncs) Approve(ctx context.Context, name string) (*tree.State, error) {
	s.assign(ctx, name)
	return s.Syncs.Approve(ctx, name)
}

// Cancel implements [api.Syncs].
func (s syncs) Cancel(ctx context.Context, name string) (*tree.State, error) {
	s.assign(ctx, name)
	return s.Syncs.Cancel(ctx, name)
}

// Delete implements [api.Syncs].
func (s syncs) Delete(ctx context.Context, name string) error {
	s.assign(ctx, name)
	return s.Syncs.Delete(ctx, name)
}
