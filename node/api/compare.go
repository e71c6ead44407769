package api

import (
	"cmp"
	"context"

	"connectrpc.com/connect"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/check"
)

func (s *service) ComparePlaces(ctx context.Context, req *connect.Request[pb.ComparePlacesRequest], stream *connect.ServerStream[pb.ComparePlacesResponse]) error {
	out := shareStream(stream)
	defer out.close()
	announce := func(wait *pb.RetryWait) error { return out.send(&pb.ComparePlacesResponse{Wait: wait}) }
	ctx = out.watchDotFiles(ctx, &pb.ComparePlacesResponse{HidesDotFiles: new(true)})
	busy, retriesErr := retryPolicy(req.Msg, announce)
	from, fromErr := s.locate(ctx, req.Msg.GetSource(), false, "source")
	to, toErr := s.locate(ctx, req.Msg.GetDestination(), false, "destination")
	spec, specErr := translate.ToComparison(req.Msg)
	if e := cmp.Or(retriesErr, fromErr, toErr, specErr); e != nil {
		return e
	}
	counts := &pb.ComparisonCounts{}
	settings := check.Spec{Spec: spec, OneWay: req.Msg.GetOneWay()}
	return check.Compare(ctx, s.places(ctx), from, to, settings, busy, func(findings []check.Finding) error {
		return out.send(&pb.ComparePlacesResponse{Differences: translate.Differences(findings, counts), Counts: counts})
	})
}
