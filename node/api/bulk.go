package api

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/internal/caller"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// bulkActions maps each bulk action to the event it sends and the transfer statuses it applies to.
var bulkActions = map[pb.BulkTransfersRequest_Action]bulkJob{
	pb.BulkTransfersRequest_START:  {Event: transfer.Start{}, Statuses: []string{"IDLE"}},
	pb.BulkTransfersRequest_PAUSE:  {Event: transfer.Pause{}, Statuses: []string{"QUEUED", "RUNNING"}},
	pb.BulkTransfersRequest_RESUME: {Event: transfer.Resume{}, Statuses: []string{"PAUSED"}},
	pb.BulkTransfersRequest_CANCEL: {
		Event:    transfer.Cancel{},
		Statuses: []string{"IDLE", "QUEUED", "RUNNING", "PAUSED"},
	},
	pb.BulkTransfersRequest_RETRY: {Event: transfer.Retry{}, Statuses: []string{"FAILED"}},
	pb.BulkTransfersRequest_ACKNOWLEDGE: {
		Event:    transfer.Acknowledge{},
		Statuses: []string{"COMPLETED", "CANCELED", "FAILED"},
	},
	pb.BulkTransfersRequest_DELETE: {
		Event:    transfer.Purge{},
		Statuses: []string{"COMPLETED", "CANCELED", "FAILED"},
	},
}

func (s *service) BulkTransfers(ctx context.Context, req *pb.BulkTransfersRequest) (*pb.BulkTransfersResponse, error) {
	job, err := s.job(ctx, req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := s.untilClosing(ctx)
	defer cancel()
	done, err := runBulk(ctx, s.Engine, job)
	if err != nil {
		return nil, stopped(ctx, err)
	}
	out := &pb.BulkTransfersResponse{
		Matched: int32(done.Matched),
		Ids:     namespace.PlainAll(done.IDs),
		Changed: int32(done.Changed),
		Refused: map[string]*pb.Error{},
	}
	if done.Kept > 0 {
		out.Kept = new(int32(done.Kept))
	}
	for id, e := range done.Refused {
		out.Refused[namespace.Plain(id)] = translate.ErrorIn(caller.Namespace(ctx), e)
	}
	return out, nil
}

// job validates a request and converts it to a bulkJob.
func (s *service) job(ctx context.Context, req *pb.BulkTransfersRequest) (job bulkJob, err error) {
	job, known := bulkActions[req.GetAction()]
	switch {
	case !known:
		return job, &errcode.Error{Code: errcode.Enum, Field: "action", Message: "action is required"}
	case (req.GetFilter() == nil) == (len(req.GetIds()) == 0):
		return job, errcode.FieldErrorf(errcode.Filter, "filter",
			"exactly one of ids and filter is required; use the filter {} to select all transfers")
	case req.GetFilter().GetAllNamespaces():
		return job, errcode.Invalid(errcode.Filter, "filter.allNamespaces", "cannot change transfers in multiple namespaces at once")
	case req.GetReason() != "" && req.GetAction() != pb.BulkTransfersRequest_CANCEL:
		return job, &errcode.Error{Code: errcode.Field, Field: "reason", Message: "reason can only be used with the CANCEL action"}
	case req.GetAction() == pb.BulkTransfersRequest_CANCEL:
		if job.Event, err = cancelFor(ctx, req.GetReason()); err != nil {
			return job, err
		}
	}
	job.DryRun = req.GetDryRun()
	if len(req.GetIds()) > 0 {
		ids, e := watched(ctx, req.GetIds())
		if e != nil {
			return job, e
		}
		job.IDs = ids
		return job, nil
	}
	filter := proto.CloneOf(req.GetFilter())
	filter.PageSize = 0
	filter.PageToken = ""
	job.Query, err = s.query(ctx, filter)
	if req.GetAction() == pb.BulkTransfersRequest_ACKNOWLEDGE {
		job.Query.Unacknowledged = true
	}
	return job, err
}
