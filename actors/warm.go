package actors

import (
	"context"

	"godwit/actors/record"
	"godwit/transfer/warm"
)

// CreateWarmSet creates a warm set in ctx's namespace; see [warmactor.Requests.Create].
func (s *System) CreateWarmSet(ctx context.Context, spec warm.Spec, replace bool, secret string) (_ warm.State, used bool, _ error) {
	return s.warm.Create(ctx, spec, replace, secret)
}

// WarmSet returns a warm set's stored state.
func (s *System) WarmSet(ctx context.Context, name string) (warm.State, error) {
	return s.warm.Get(ctx, name)
}

// WarmLimits returns the quotas and limits that are delaying a warm set's downloads.
func (s *System) WarmLimits(ctx context.Context, set *warm.State) []string {
	return s.explainer.WarmLimits(ctx, set)
}

// WarmSets lists the warm sets in ctx's namespace, sorted by name.
func (s *System) WarmSets(ctx context.Context, after string, limit int) (_ []warm.State, more bool, _ error) {
	return s.warm.List(ctx, after, limit)
}

// RunWarmSet starts a run, or joins the current one.
func (s *System) RunWarmSet(ctx context.Context, name string) (warm.State, error) {
	return s.warm.Run(ctx, name)
}

// DeleteWarmSet cancels a warm set's downloads and deletes its record. If the set is unreadable, it only deletes the
// record.
func (s *System) DeleteWarmSet(ctx context.Context, name string) error {
	return s.remove(ctx, record.Address{Kind: record.KindWarm, ID: name}, s.warm.Delete)
}
