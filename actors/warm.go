package actors

import (
	"context"

	"godwit/actors/record"
	"godwit/transfer/warm"
)

// CreateWarmSet creates a warm set in the namespace of ctx; see [warmactor.Requests.Create].
func (s *System) CreateWarmSet(ctx context.Context, spec warm.Spec, replace bool, secret string) (_ warm.State, used bool, _ error) {
	return s.warm.Create(ctx, spec, replace, secret)
}

// WarmSet returns a warm set as it is recorded.
func (s *System) WarmSet(ctx context.Context, name string) (warm.State, error) {
	return s.warm.Get(ctx, name)
}

// WarmLimits returns the quotas and limits that hold back the downloads of a warm set.
func (s *System) WarmLimits(ctx context.Context, set *warm.State) []string {
	return s.explainer.WarmLimits(ctx, set)
}

// WarmSets lists the warm sets in the namespace of ctx by name.
func (s *System) WarmSets(ctx context.Context, after string, limit int) (_ []warm.State, more bool, _ error) {
	return s.warm.List(ctx, after, limit)
}

// RunWarmSet begins a run, or joins the current one.
func (s *System) RunWarmSet(ctx context.Context, name string) (warm.State, error) {
	return s.warm.Run(ctx, name)
}

// DeleteWarmSet cancels the downloads of a warm set and deletes its record. Of an unreadable set, it only
// deletes the record.
func (s *System) DeleteWarmSet(ctx context.Context, name string) error {
	return s.remove(ctx, record.Address{Kind: record.KindWarm, ID: name}, s.warm.Delete)
}
