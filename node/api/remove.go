package api

import (
	"cmp"
	"context"
	"strconv"

	"godwit/node/api/audit"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend"
	"godwit/syncs/remove"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxRemovals is the maximum number of entries in one RemoveEntries call.
const maxRemovals = 1000

func (s *service) PlanRemoval(ctx context.Context, req *pb.PlanRemovalRequest, stream godwitv1connect.PlaceServicePlanRemovalServerStream) error {
	out := shareStream(stream)
	defer out.close()
	announce := func(wait *pb.RetryWait) error { return out.send(&pb.PlanRemovalResponse{Wait: wait}) }
	busy, retriesErr := retryPolicy(req, announce)
	at, placeErr := s.locate(ctx, req.GetPlace(), true, "place")
	spec, specErr := translate.ToSelection(req.GetFilter(), req.GetConnections())
	wildcard, wildcardErr := translate.ToSelection(req.GetWildcard(), 0)
	if e := cmp.Or(placeErr, specErr, wildcardErr, retriesErr); e != nil {
		return e
	}
	f := wildcard.Filter
	limitsSize := f.MinSize != 0 || f.MaxSize != 0
	limitsAge := f.MinAge != 0 || f.MaxAge != 0
	if limitsSize || limitsAge {
		return errcode.Invalid(errcode.Filter, "wildcard", "size and age limits must be set in filter")
	}
	spec.SortFirst = req.GetSortFirst()
	selection := remove.Selection{At: at, Spec: spec, Wildcard: wildcard.Filter, Recursive: req.GetRecursive(), Busy: busy}
	plan := func(ctx context.Context, send func(*pb.Entry) error) error {
		return selection.Plan(ctx, s.Places(ctx), func(info backend.Info, failure error) error {
			return send(translate.PlannedEntry(info, failure))
		})
	}
	return inBatches(ctx, plan, func(batch []*pb.Entry) error { return out.send(&pb.PlanRemovalResponse{Entries: batch}) })
}

func (s *service) RemoveEntries(ctx context.Context, req *pb.RemoveEntriesRequest) (*pb.RemoveEntriesResponse, error) {
	at, placeErr := s.locate(ctx, req.GetPlace(), true, "place")
	spec, specErr := translate.ToSelection(nil, req.GetConnections())
	if e := cmp.Or(placeErr, specErr); e != nil {
		return nil, e
	}
	entries := req.GetEntries()
	if len(entries) > maxRemovals {
		return nil, errcode.Invalid(errcode.Field, "entries", "cannot remove more than %d entries per request", maxRemovals)
	}
	planned := make([]backend.Info, len(entries))
	for i, entry := range entries {
		if entry.GetError() != nil {
			return nil, errcode.Invalid(errcode.Field, "entries", "cannot remove an entry that has an error")
		}
		planned[i] = translate.ToInfo(entry)
	}
	failures, err := remove.Entries(ctx, s.Places(ctx), at, spec, planned)
	event := audit.From(ctx)
	event.AddDetail("url", place.RedactLocation(at.URL())) // log the resolved URL, not the caller's spelling
	removed := 0
	for i, failure := range failures {
		if failure != nil {
			entries[i].Error = translate.ErrorMessage(failure)
			event.AddDetail("error", string(failure.Code))
			continue
		}
		removed++
		event.AddTarget(planned[i].Path)
	}
	event.AddDetail("removed", strconv.Itoa(removed))
	if err != nil && removed == 0 { // otherwise the response must list what was removed
		return nil, err
	}
	return &pb.RemoveEntriesResponse{Entries: entries}, nil
}
