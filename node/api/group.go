package api

import (
	"context"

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

func (s *service) CreateGroup(ctx context.Context, req *pb.CreateGroupRequest) (*pb.Group, error) {
	spec, e := translate.ToGroupSpec(req.GetGroup())
	if e != nil {
		return nil, e
	}
	spec.Name = caller.Qualify(ctx, spec.Name)
	found, _, err := s.Sets.CreateGroup(ctx, spec)
	if err != nil {
		return nil, inRequest(err, translate.GroupField)
	}
	return translate.ToGroup(found), nil
}

func (s *service) GetGroup(ctx context.Context, req *pb.GetGroupRequest) (*pb.Group, error) {
	return groups.call(ctx, req.GetName(), s.Sets.Group)
}

func (s *service) ListGroups(ctx context.Context, req *pb.ListGroupsRequest) (*pb.ListGroupsResponse, error) {
	page, next, err := groups.orderedPage(ctx, s.pages, req, groupOrdering, s.Sets.Groups, func(actors.Group) bool { return true })
	return &pb.ListGroupsResponse{Groups: page, NextPageToken: next}, err
}

func (s *service) UpdateGroup(ctx context.Context, req *pb.UpdateGroupRequest) (*pb.Group, error) {
	change, e := translate.ToGroupChange(req)
	if e != nil {
		return nil, e
	}
	return s.changeGroup(ctx, req.GetName(), change, req.GetEtag())
}

func (s *service) PauseGroup(ctx context.Context, req *pb.PauseGroupRequest) (*pb.Group, error) {
	return s.changeGroup(ctx, req.GetName(), group.Change{Paused: new(true)}, "")
}

func (s *service) ResumeGroup(ctx context.Context, req *pb.ResumeGroupRequest) (*pb.Group, error) {
	return s.changeGroup(ctx, req.GetName(), group.Change{Paused: new(false)}, "")
}

func (s *service) MoveTransfer(ctx context.Context, req *pb.MoveTransferRequest) (*pb.Group, error) {
	move, e := translate.ToMove(req)
	if e != nil {
		return nil, e
	}
	move.ID = caller.Qualify(ctx, move.ID)
	move.Other = caller.Qualify(ctx, move.Other)
	return s.changeGroup(ctx, req.GetName(), group.Change{Move: &move}, "")
}

func (s *service) DeleteGroup(ctx context.Context, req *pb.DeleteGroupRequest) (*pb.DeleteGroupResponse, error) {
	return &pb.DeleteGroupResponse{}, groups.remove(ctx, req.GetName(), s.Sets.DeleteGroup)
}

func (s *service) changeGroup(ctx context.Context, name string, change group.Change, etag string) (*pb.Group, error) {
	return groups.call(ctx, name, func(ctx context.Context, name string) (actors.Group, error) {
		return s.Sets.ChangeGroup(ctx, name, change, etag)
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
