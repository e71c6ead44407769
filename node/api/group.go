package api

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/request"
)

var _ godwitv1connect.GroupServiceHandler = (*service)(nil)

var groups = ownedKind(checkGroupName, func(g actors.Group) string { return g.State.Spec.Name }, translate.ToGroup)

func (s *service) CreateGroup(ctx context.Context, req *connect.Request[pb.CreateGroupRequest]) (*connect.Response[pb.Group], error) {
	spec, e := translate.ToGroupSpec(req.Msg.GetGroup())
	if e != nil {
		return nil, e
	}
	spec.Name = caller.Qualify(ctx, spec.Name)
	found, _, err := s.sets.CreateGroup(ctx, spec)
	if errors.As(err, &e) {
		err = translate.GroupField(e)
	}
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(translate.ToGroup(found)), nil
}

func (s *service) GetGroup(ctx context.Context, req *connect.Request[pb.GetGroupRequest]) (*connect.Response[pb.Group], error) {
	return groups.call(ctx, req.Msg.GetName(), s.sets.Group)
}

func (s *service) ListGroups(ctx context.Context, req *connect.Request[pb.ListGroupsRequest]) (*connect.Response[pb.ListGroupsResponse], error) {
	page, next, err := groups.orderedPage(ctx, s.pages, req.Msg, groupOrdering, s.sets.Groups, func(actors.Group) bool { return true })
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&pb.ListGroupsResponse{Groups: page, NextPageToken: next}), nil
}

func (s *service) UpdateGroup(ctx context.Context, req *connect.Request[pb.UpdateGroupRequest]) (*connect.Response[pb.Group], error) {
	change, e := translate.ToGroupChange(req.Msg)
	if e != nil {
		return nil, e
	}
	return s.changeGroup(ctx, req.Msg.GetName(), change, req.Msg.GetEtag())
}

func (s *service) PauseGroup(ctx context.Context, req *connect.Request[pb.PauseGroupRequest]) (*connect.Response[pb.Group], error) {
	return s.changeGroup(ctx, req.Msg.GetName(), group.Change{Paused: new(true)}, "")
}

func (s *service) ResumeGroup(ctx context.Context, req *connect.Request[pb.ResumeGroupRequest]) (*connect.Response[pb.Group], error) {
	return s.changeGroup(ctx, req.Msg.GetName(), group.Change{Paused: new(false)}, "")
}

func (s *service) MoveTransfer(ctx context.Context, req *connect.Request[pb.MoveTransferRequest]) (*connect.Response[pb.Group], error) {
	move, e := translate.ToMove(req.Msg)
	if e != nil {
		return nil, e
	}
	move.ID = caller.Qualify(ctx, move.ID)
	move.Other = caller.Qualify(ctx, move.Other)
	return s.changeGroup(ctx, req.Msg.GetName(), group.Change{Move: &move}, "")
}

func (s *service) DeleteGroup(ctx context.Context, req *connect.Request[pb.DeleteGroupRequest]) (*connect.Response[pb.DeleteGroupResponse], error) {
	return connect.NewResponse(&pb.DeleteGroupResponse{}), groups.remove(ctx, req.Msg.GetName(), s.sets.DeleteGroup)
}

func (s *service) changeGroup(ctx context.Context, name string, change group.Change, etag string) (*connect.Response[pb.Group], error) {
	return groups.call(ctx, name, func(ctx context.Context, name string) (actors.Group, error) {
		return s.sets.ChangeGroup(ctx, name, change, etag)
	})
}

// checkGroupName is like request.CheckID, but its error names the field.
func checkGroupName(name string) *errcode.Error {
	e := request.CheckID(name)
	if e != nil {
		e.Field = "name"
	}
	return e
}
