package attach

import (
	"context"

	"godwit/actors/record"
	"godwit/node/api"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Syncs wraps next so that each sync runs with the settings of the command that starts or changes
// it.
func (r *Registry) Syncs(next api.Syncs) api.Syncs { return callerSyncs{next, r} }

type callerSyncs struct {
	api.Syncs
	registry *Registry
}

// assign assigns a sync to the command that made the request. If first is set, as when the command replaces the sync's
// settings, it takes precedence over other commands. assign fails if the node cannot access the command's locations.
func (s callerSyncs) assign(ctx context.Context, name string, first bool, places ...place.Place) error {
	c := callerOf(ctx)
	if c == nil {
		return errcode.Errorf(errcode.State, "%s", otherVersion)
	}
	if err := c.reaches(places...); err != nil {
		return err
	}
	s.registry.assign(c, record.SyncWorkID(name), first)
	return nil
}

// then assigns a sync to the calling command, and then calls request.
func (s callerSyncs) then(ctx context.Context, name string, request func(context.Context, string) (*syncs.State, error)) (*syncs.State, error) {
	there, _ := s.Get(ctx, name) // the request reports any error
	if err := s.assign(ctx, name, there != nil && hasLapsed(there.Outage.Err)); err != nil {
		return nil, err
	}
	return request(ctx, name)
}

// Create implements [api.Syncs].
func (s callerSyncs) Create(ctx context.Context, spec *plan.Spec, replace, run bool) (*syncs.State, error) {
	if err := s.assign(ctx, spec.Name, replace && !spec.DryRun, spec.Template.Places()...); err != nil {
		return nil, err
	}
	return s.Syncs.Create(ctx, spec, replace, run)
}

// Run implements [api.Syncs].
func (s callerSyncs) Run(ctx context.Context, name string, dryRun bool, files ...string) (*syncs.State, error) {
	return s.then(ctx, name, func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.Run(ctx, name, dryRun, files...)
	})
}

// Resume implements [api.Syncs].
func (s callerSyncs) Resume(ctx context.Context, name string) (*syncs.State, error) {
	return s.then(ctx, name, s.Syncs.Resume)
}

// Repeat implements [api.Syncs].
func (s callerSyncs) Repeat(ctx context.Context, name string) (*syncs.State, error) {
	return s.then(ctx, name, s.Syncs.Repeat)
}

// Continue implements [api.Syncs].
func (s callerSyncs) Continue(ctx context.Context, name string) (*syncs.State, error) {
	return s.then(ctx, name, s.Syncs.Continue)
}

// Cancel implements [api.Syncs].
func (s callerSyncs) Cancel(ctx context.Context, name string) (*syncs.State, error) {
	return s.then(ctx, name, s.Syncs.Cancel)
}

// Approve implements [api.Syncs].
func (s callerSyncs) Approve(ctx context.Context, name string, run int64) (*syncs.State, error) {
	return s.then(ctx, name, func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.Approve(ctx, name, run)
	})
}

// CreateBound implements [api.Syncs].
func (s callerSyncs) CreateBound(ctx context.Context, spec *plan.Spec, replace bool, preview syncs.PreviewID) (*syncs.State, error) {
	if err := s.assign(ctx, spec.Name, replace); err != nil {
		return nil, err
	}
	return s.Syncs.CreateBound(ctx, spec, replace, preview)
}

// RunBound implements [api.Syncs].
func (s callerSyncs) RunBound(ctx context.Context, name string, preview syncs.PreviewID) (*syncs.State, error) {
	return s.then(ctx, name, func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.RunBound(ctx, name, preview)
	})
}

// ApproveOnly implements [api.Syncs].
func (s callerSyncs) ApproveOnly(ctx context.Context, name string, run int64) (*syncs.State, error) {
	return s.then(ctx, name, func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.ApproveOnly(ctx, name, run)
	})
}

// RunFailed implements [api.Syncs].
func (s callerSyncs) RunFailed(ctx context.Context, name string, dryRun bool, preview *syncs.PreviewID) (*syncs.State, error) {
	return s.then(ctx, name, func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.RunFailed(ctx, name, dryRun, preview)
	})
}

// Update implements [api.Syncs].
func (s callerSyncs) Update(ctx context.Context, name string, change func(*plan.Spec) (*plan.Spec, error)) (*syncs.State, error) {
	return s.then(ctx, name, func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.Update(ctx, name, change)
	})
}
