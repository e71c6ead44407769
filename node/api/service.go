package api

import (
	"context"
	"log/slog"

	"connectrpc.com/connect"

	"godwit/actors/record"
	"godwit/node/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer"
)

// service implements TransferService on an Engine, ClusterService on a Cluster,
// and the services of groups and tasks on Sets. What each method does is said in
// protos/godwit/v1. It is used by many goroutines and holds no state of its own.
type service struct {
	engine  Engine
	cluster Cluster
	sets    Sets
	spooler Spooler
	places  Places
	remotes Remotes
	pages   pageTokens
	names   translate.Names
	traces  bool
	closing <-chan struct{}
	log     *slog.Logger
}

var _ godwitv1connect.TransferServiceHandler = (*service)(nil)

// answer turns the outcome of an engine call into that of an API call.
func answer(snap *record.Snapshot, err error) (*connect.Response[pb.Transfer], error) {
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(translate.ToMessage(snap)), nil
}

func (s *service) GetTransfer(ctx context.Context, req *connect.Request[pb.GetTransferRequest]) (*connect.Response[pb.Transfer], error) {
	id, e := transferID(ctx, req.Msg.GetId())
	if e != nil {
		return nil, e
	}
	return answer(s.engine.Get(ctx, id))
}

func (s *service) ExplainTransfer(ctx context.Context, req *connect.Request[pb.ExplainTransferRequest]) (*connect.Response[pb.ExplainTransferResponse], error) {
	id, e := transferID(ctx, req.Msg.GetId())
	if e != nil {
		return nil, e
	}
	snap, reasons, err := s.engine.Explain(ctx, id)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&pb.ExplainTransferResponse{Transfer: translate.ToMessage(snap), Reasons: plainTexts(ctx, reasons)}), nil
}

// command is the shape of all calls that give one transfer an event.
func (s *service) command(ctx context.Context, id string, ev transfer.Event, etag string) (*connect.Response[pb.Transfer], error) {
	id, e := transferID(ctx, id)
	if e != nil {
		return nil, e
	}
	return answer(s.engine.Command(ctx, id, ev, etag))
}
