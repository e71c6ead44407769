package client

import (
	"context"
	"iter"

	pb "godwit/protos/godwit/v1"
)

// CreateGroup creates a transfer group. If a group with the same name and settings already exists, it is returned
// instead. If the settings differ, the call fails with "id.conflict".
func (c *Client) CreateGroup(ctx context.Context, g *pb.Group) (*pb.Group, error) {
	return call[*pb.Group](ctx, c, operation{name: "create group", id: g.GetName()}, &pb.CreateGroupRequest{Group: g})
}

// Group returns a transfer group, including the order of its members. It fails with "group.not_found" if there is no
// such group.
func (c *Client) Group(ctx context.Context, name string) (*pb.Group, error) {
	return call[*pb.Group](ctx, c, operation{name: "get group", id: name}, &pb.GetGroupRequest{Name: name})
}

// Groups yields all transfer groups, ordered by name. It fetches pages as needed. An error ends the
// sequence.
func (c *Client) Groups(ctx context.Context) iter.Seq2[*pb.Group, error] {
	return pages("", func(token string) ([]*pb.Group, string, error) {
		page, err := call[*pb.ListGroupsResponse](ctx, c, operation{name: "list groups"},
			&pb.ListGroupsRequest{PageSize: pageSize, PageToken: token})
		return page.GetGroups(), page.GetNextPageToken(), err
	})
}

// UpdateGroup changes the fields that are set in req. It follows the same retry rules as [Client.Update].
func (c *Client) UpdateGroup(ctx context.Context, req *pb.UpdateGroupRequest) (*pb.Group, error) {
	op := operation{name: "update group", id: req.GetName(), nonIdempotent: req.GetEtag() != ""}
	return call[*pb.Group](ctx, c, op, req)
}

// DeleteGroup removes a transfer group. It fails with "state.conflict" if any member is unfinished. If the response is
// lost, the request is retried and may then fail with "group.not_found".
func (c *Client) DeleteGroup(ctx context.Context, name string) error {
	_, err := call[*pb.DeleteGroupResponse](ctx, c, operation{name: "delete group", id: name}, &pb.DeleteGroupRequest{Name: name})
	return err
}

// PauseGroup pauses all members until [Client.ResumeGroup]. Running members stop and keep their partial data.
func (c *Client) PauseGroup(ctx context.Context, name string) (*pb.Group, error) {
	return call[*pb.Group](ctx, c, operation{name: "pause group", id: name}, &pb.PauseGroupRequest{Name: name})
}

// ResumeGroup undoes [Client.PauseGroup].
func (c *Client) ResumeGroup(ctx context.Context, name string) (*pb.Group, error) {
	return call[*pb.Group](ctx, c, operation{name: "resume group", id: name}, &pb.ResumeGroupRequest{Name: name})
}

// MoveTransfer changes a transfer's position in its transfer group. The request specifies the target position, so it is
// safe to retry.
func (c *Client) MoveTransfer(ctx context.Context, req *pb.MoveTransferRequest) (*pb.Group, error) {
	return call[*pb.Group](ctx, c, operation{name: "move transfer", id: req.GetId()}, req)
}
