package api

import (
	"cmp"
	"context"

	"connectrpc.com/connect"

	"godwit/node/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/check"
)

func (s *service) ComparePlaces(ctx context.Context, req *connect.Request[pb.ComparePlacesRequest], stream *connect.ServerStream[pb.ComparePlacesResponse]) error {
	from, fromErr := s.locate(ctx, req.Msg.GetSource(), false, "source")
	to, toErr := s.locate(ctx, req.Msg.GetDestination(), false, "destination")
	spec, specErr := translate.ToComparison(req.Msg)
	if e := cmp.Or(fromErr, toErr, specErr); e != nil {
		return e
	}
	counts := &pb.ComparisonCounts{}
	return check.Compare(ctx, s.places(ctx), from, to, spec, func(findings []check.Finding) error {
		return stream.Send(&pb.ComparePlacesResponse{Differences: translate.Differences(findings, counts), Counts: counts})
	})
}
