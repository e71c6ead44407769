package api

import (
	"cmp"
	"context"

	"connectrpc.com/connect"

	"godwit/internal/caller"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/syncs"
)

func (s syncService) NameSync(ctx context.Context, req *connect.Request[pb.NameSyncRequest]) (*connect.Response[pb.NameSyncResponse], error) {
	if e := cmp.Or(syncs.CheckCommand(req.Msg.GetCommand()), s.resolveSync(ctx, req.Msg.GetSync())); e != nil {
		return nil, e
	}
	noSecret := func(string) string { return "" }
	spec, _, e := s.names.ToSyncSpec(req.Msg.GetSync(), s.places(ctx), noSecret)
	if e != nil {
		return nil, e
	}
	spec.Name = caller.Qualify(ctx, spec.Name)
	name, err := s.syncs.Name(ctx, &spec, req.Msg.GetCommand())
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&pb.NameSyncResponse{Name: name}), nil
}
