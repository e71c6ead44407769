package api

import (
	"cmp"
	"context"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/syncs/check"
)

func (s *service) ComparePlaces(ctx context.Context, req *pb.ComparePlacesRequest, stream godwitv1connect.PlaceServiceComparePlacesServerStream) error {
	out := shareStream(stream)
	defer out.close()
	announce := func(wait *pb.RetryWait) error { return out.send(&pb.ComparePlacesResponse{Wait: wait}) }
	busy, retriesErr := retryPolicy(req, announce)
	from, fromErr := s.locate(ctx, req.GetSource(), false, "source")
	to, toErr := s.locate(ctx, req.GetDestination(), false, "destination")
	spec, specErr := translate.ToComparison(req)
	if e := cmp.Or(retriesErr, fromErr, toErr, specErr); e != nil {
		return e
	}
	counts := &pb.ComparisonCounts{}
	settings := check.Spec{Spec: spec, OneWay: req.GetOneWay()}
	return check.Compare(ctx, s.Places(ctx), from, to, settings, busy, func(findings []check.Finding) error {
		return out.send(&pb.ComparePlacesResponse{Differences: translate.Differences(findings, counts), Counts: counts})
	})
}
