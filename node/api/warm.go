package api

import (
	"context"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/warm"
)

// WarmSets manages warm sets. Its errors are like those of [Engine]; an unknown name returns warm.not_found.
type WarmSets interface {
	// CreateWarmSet creates a warm set and is idempotent by name. Unlike the other methods, it takes an unqualified
	// name. If the set's webhook has no secret, the given secret is assigned to it and used is true.
	CreateWarmSet(ctx context.Context, spec warm.Spec, replace bool, secret string) (state warm.State, used bool, err error)
	WarmSet(ctx context.Context, name string) (warm.State, error)
	WarmSets(ctx context.Context, after string, limit int) (page []warm.State, more bool, err error)
	// WarmLimits returns the quotas and limits that are delaying a set's downloads.
	WarmLimits(ctx context.Context, set *warm.State) []string
	// RunWarmSet begins a run.
	RunWarmSet(ctx context.Context, name string) (warm.State, error)
	DeleteWarmSet(ctx context.Context, name string) error
}

var _ godwitv1connect.WarmServiceHandler = (*service)(nil)

var (
	warmSets     = ownedKind(warm.CheckName, func(s warm.State) string { return s.Spec.Name }, translate.ToWarmSet)
	warmSetsOnly = ownedKind(warm.CheckName, warmSets.name, func(s warm.State) *pb.WarmSet {
		m := translate.ToWarmSet(s)
		m.Items = nil
		return m
	})
)

func (s *service) CreateWarmSet(ctx context.Context, req *pb.CreateWarmSetRequest) (*pb.WarmSet, error) {
	if e := s.resolveRemotes(ctx, req.GetWarmSet().GetDownload(), "warmSet.download."); e != nil {
		return nil, e
	}
	if e := s.resolveTemplate(ctx, req.GetWarmSet().GetCompletionGroup().GetSubmit().GetTransfer()); e != nil {
		return nil, e
	}
	spec, e := s.names.ToWarmSpec(req.GetWarmSet())
	if e != nil {
		return nil, e
	}
	secret := translate.NewSecret()
	made, used, err := s.Warm.CreateWarmSet(ctx, spec, req.GetReplace(), secret)
	if err != nil {
		return nil, inRequest(err, translate.WarmField)
	}
	out := warmSetsOnly.show(made)
	if used {
		out.CompletionGroup.Webhook.Secret = secret
	}
	return out, nil
}

func (s *service) GetWarmSet(ctx context.Context, req *pb.GetWarmSetRequest) (*pb.WarmSet, error) {
	var limits []string
	res, err := warmSets.call(ctx, req.GetName(), func(ctx context.Context, name string) (warm.State, error) {
		set, err := s.Warm.WarmSet(ctx, name)
		if err == nil && set.Running && req.GetExplain() {
			limits = s.Warm.WarmLimits(ctx, &set)
		}
		return set, err
	})
	if err != nil {
		return nil, err
	}
	res.Reasons = plainTexts(ctx, limits)
	return res, nil
}

func (s *service) ListWarmSets(ctx context.Context, req *pb.ListWarmSetsRequest) (*pb.ListWarmSetsResponse, error) {
	page, next, err := warmSetsOnly.page(ctx, s.pages, req, s.Warm.WarmSets, func(warm.State) bool { return true })
	return &pb.ListWarmSetsResponse{WarmSets: page, NextPageToken: next}, err
}

func (s *service) RunWarmSet(ctx context.Context, req *pb.RunWarmSetRequest) (*pb.WarmSet, error) {
	return warmSetsOnly.call(ctx, req.GetName(), s.Warm.RunWarmSet)
}

func (s *service) DeleteWarmSet(ctx context.Context, req *pb.DeleteWarmSetRequest) (*pb.DeleteWarmSetResponse, error) {
	return &pb.DeleteWarmSetResponse{}, warmSets.remove(ctx, req.GetName(), s.Warm.DeleteWarmSet)
}
