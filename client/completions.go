package client

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// pollInterval is how often a completion group is polled while waiting for it to finish.
const pollInterval = time.Second

// CreateCompletionGroup creates a completion group. It is idempotent by id: if the id exists with
// the same settings, it returns the existing group; with different settings it fails with
// "id.conflict". If the id is empty, the client generates one, so that a lost response cannot
// create two groups.
//
// The server generates a secret for a webhook that has none, and returns the secret only from the
// call that created the group. Since that response can be lost, it is safer to supply a secret.
func (c *Client) CreateCompletionGroup(ctx context.Context, g *pb.CompletionGroup) (*pb.CompletionGroup, error) {
	return c.createCompletionGroup(ctx, &pb.CreateCompletionGroupRequest{CompletionGroup: g})
}

// CreateCompletionGroupAgain is like [Client.CreateCompletionGroup], but replaces a finished group with the same ID. It
// fails with "state.conflict" if the existing group is enabled and unfinished. The webhook's secret is kept if its URL
// is unchanged. If the existing group's task is failing, the task is first attempted once more, which may finish the
// group.
func (c *Client) CreateCompletionGroupAgain(ctx context.Context, g *pb.CompletionGroup) (*pb.CompletionGroup, error) {
	return c.createCompletionGroup(ctx, &pb.CreateCompletionGroupRequest{CompletionGroup: g, Again: true})
}

func (c *Client) createCompletionGroup(ctx context.Context, req *pb.CreateCompletionGroupRequest) (*pb.CompletionGroup, error) {
	if g := req.GetCompletionGroup(); g.GetId() == "" {
		req.CompletionGroup = proto.CloneOf(g)
		req.CompletionGroup.Id = ulid.Make().String()
	}
	return call[*pb.CompletionGroup](ctx, c, operation{name: "create completion group", id: req.GetCompletionGroup().GetId()}, req)
}

// CompletionGroup returns the current state of a completion group. It fails with "completion.not_found" if there is no
// such group.
func (c *Client) CompletionGroup(ctx context.Context, id string) (*pb.CompletionGroup, error) {
	return call[*pb.CompletionGroup](ctx, c, operation{name: "get completion group", id: id}, &pb.GetCompletionGroupRequest{Id: id})
}

// CompletionGroups yields the completion groups that have one of the given statuses, ordered by ID. With no statuses,
// it yields all groups. Pages are fetched as needed. Iteration stops after an error.
func (c *Client) CompletionGroups(ctx context.Context, statuses ...pb.CompletionGroup_Status) iter.Seq2[*pb.CompletionGroup, error] {
	return c.ListCompletionGroups(ctx, &pb.ListCompletionGroupsRequest{Statuses: statuses})
}

// ListCompletionGroups is like [Client.CompletionGroups], but supports all of the API's filters.
func (c *Client) ListCompletionGroups(ctx context.Context, filter *pb.ListCompletionGroupsRequest) iter.Seq2[*pb.CompletionGroup, error] {
	return pages(filter.GetPageToken(), func(token string) ([]*pb.CompletionGroup, string, error) {
		req := &pb.ListCompletionGroupsRequest{PageSize: pageSize}
		proto.Merge(req, filter)
		req.PageToken = token
		page, err := call[*pb.ListCompletionGroupsResponse](ctx, c, operation{name: "list completion groups"}, req)
		return page.GetCompletionGroups(), page.GetNextPageToken(), err
	})
}

// AddTransfers adds existing transfers to a completion group. Transfers that are already members
// remain members. It fails with "completion.enabled" if the group is enabled.
func (c *Client) AddTransfers(ctx context.Context, id string, transfers ...string) (*pb.CompletionGroup, error) {
	return call[*pb.CompletionGroup](ctx, c, operation{name: "add transfers", id: id},
		&pb.AddTransfersRequest{Id: id, Transfers: transfers})
}

// EnableCompletionGroup closes the group to new members and allows it to fire, that is, to run its
// task. It is idempotent.
func (c *Client) EnableCompletionGroup(ctx context.Context, id string) (*pb.CompletionGroup, error) {
	return call[*pb.CompletionGroup](ctx, c, operation{name: "enable completion group", id: id},
		&pb.EnableCompletionGroupRequest{Id: id})
}

// CancelCompletionGroup stops a group without running its task. The group's status becomes FAILED with the error
// "task.canceled", and its transfers are unaffected. The call is idempotent. It fails with "state.conflict" if the task
// has already started or the group has finished.
func (c *Client) CancelCompletionGroup(ctx context.Context, id string) (*pb.CompletionGroup, error) {
	return call[*pb.CompletionGroup](ctx, c, operation{name: "cancel completion group", id: id},
		&pb.CancelCompletionGroupRequest{Id: id})
}

// RetryCompletionGroup creates and returns a new group containing the failed members of a finished group, including any
// that have since been retried. If the original group's task did not run, the new group contains all members. The
// request is retried on another server only if the first could not be reached.
func (c *Client) RetryCompletionGroup(ctx context.Context, id string) (*pb.CompletionGroup, error) {
	return call[*pb.CompletionGroup](ctx, c, operation{name: "retry completion group", id: id, nonIdempotent: true},
		&pb.RetryCompletionGroupRequest{Id: id})
}

// DeleteCompletionGroup removes a completion group. It fails with "state.conflict" if the group has members and is
// unfinished. If the response is lost, the request is retried and may then fail with "completion.not_found".
func (c *Client) DeleteCompletionGroup(ctx context.Context, id string) error {
	_, err := call[*pb.DeleteCompletionGroupResponse](ctx, c, operation{name: "delete completion group", id: id},
		&pb.DeleteCompletionGroupRequest{Id: id})
	return err
}

// ForceDeleteCompletionGroup is like [Client.DeleteCompletionGroup], but also removes an open group that
// has members. Their transfers continue.
func (c *Client) ForceDeleteCompletionGroup(ctx context.Context, id string) error {
	_, err := call[*pb.DeleteCompletionGroupResponse](ctx, c, operation{name: "delete completion group", id: id},
		&pb.DeleteCompletionGroupRequest{Id: id, Force: true})
	return err
}

// CompletionEnded reports whether s is a terminal completion group status.
func CompletionEnded(s pb.CompletionGroup_Status) bool {
	return s == pb.CompletionGroup_DONE || s == pb.CompletionGroup_FAILED
}

// WaitCompletionGroup waits for a completion group to finish and returns the last state seen. If progress is not nil,
// it is called periodically with the group's state. A failure of the group or its members is not returned as an error;
// check the Error and MemberError fields, and the Attention field for warnings about members. Like [Client.Watch], it
// tolerates unresponsive servers. Canceling ctx does not affect the group.
func (c *Client) WaitCompletionGroup(ctx context.Context, id string, progress func(*pb.CompletionGroup)) (*pb.CompletionGroup, error) {
	return waitFor(ctx, c, operation{name: "wait for completion group", id: id},
		func() (*pb.CompletionGroup, error) { return c.CompletionGroup(ctx, id) },
		func(g *pb.CompletionGroup) bool {
			if progress != nil {
				progress(g)
			}
			return CompletionEnded(g.GetStatus())
		})
}

// waitFor calls read periodically until ended reports that the result is final, and returns the last result read.
func waitFor[T any](ctx context.Context, c *Client, op operation, read func() (*T, error), ended func(*T) bool) (*T, error) {
	var last *T
	for answered := time.Now(); ; {
		found, err := read()
		switch {
		case err == nil:
			last = found
			answered = time.Now()
			if ended(found) {
				return last, nil
			}
		case !c.keepWaiting(err, answered):
			return last, err
		}
		select {
		case <-time.After(min(pollInterval, c.cfg.MaxBackoff)):
		case <-ctx.Done():
			return last, translate(ctx, op.name, op.id, ctx.Err())
		}
	}
}

// keepWaiting reports whether polling should continue after err.
func (c *Client) keepWaiting(err error, answered time.Time) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok || !e.Retryable {
		return false
	}
	return c.cfg.ReconnectFor < 0 || time.Since(answered) < c.cfg.ReconnectFor
}
