package api

import (
	"cmp"
	"context"
	"strconv"

	"connectrpc.com/connect"

	"godwit/node/api/audit"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/syncs/remove"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxRemovals is the maximum number of entries in one RemoveEntries call.
const maxRemovals = 1000

func (s *service) PlanRemoval(ctx context.Context, req *connect.Request[pb.PlanRemovalRequest], stream *connect.ServerStream[pb.PlanRemovalResponse]) error {
	out := shareStream(stream)
	defer out.close()
	announce := func(wait *pb.RetryWait) error { return out.send(&pb.PlanRemovalResponse{Wait: wait}) }
	ctx = out.watchDotFiles(ctx, &pb.PlanRemovalResponse{HidesDotFiles: new(true)})
	busy, retriesErr := retryPolicy(req.Msg, announce)
	at, placeErr := s.locate(ctx, req.Msg.GetPlace(), true, "place")
	spec, specErr := translate.ToSelection(req.Msg.GetFilter(), req.Msg.GetConnections())
	wildcard, wildcardErr := translate.ToSelection(req.Msg.GetWildcard(), 0)
	if e := cmp.Or(placeErr, specErr, wildcardErr, retriesErr); e != nil {
		return e
	}
	if f := wildcard.Filter; f.MinSize != 0 || f.MaxSize != 0 || f.MinAge != 0 || f.MaxAge != 0 {
		return errcode.Invalid(errcode.Filter, "wildcard", "size and age limits must be set in filter")
	}
	spec.SortFirst = req.Msg.GetSortFirst()
	selection := remove.Selection{At: at, Spec: spec, Wildcard: wildcard.Filter, Recursive: req.Msg.GetRecursive(), Busy: busy}
	plan := func(ctx context.Context, send func(*pb.Entry) error) error {
		return selection.Plan(ctx, s.places(ctx), func(info backend.Info, failure error) error {
			return send(translate.PlannedEntry(info, failure))
		})
	}
	return inBatches(ctx, plan, func(batch []*pb.Entry) error { return out.send(&pb.PlanRemovalResponse{Entries: batch}) })
}

func (s *service) RemoveEntries(ctx context.Context, req *connect.Request[pb.RemoveEntriesRequest]) (*connect.Response[pb.RemoveEntriesResponse], error) {
	at, placeErr := s.locate(ctx, req.Msg.GetPlace(), true, "place")
	spec, specErr := translate.ToSelection(nil, req.Msg.GetConnections())
	if e := cmp.Or(placeErr, specErr); e != nil {
		return nil, e
	}
	entries := req.Msg.GetEntries()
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
	failures, err := remove.Entries(ctx, s.places(ctx), at, spec, planned)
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
	return connect.NewResponse(&pb.RemoveEntriesResponse{Entries: entries}), nil
}
