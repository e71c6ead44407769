package client

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// Task returns the current state of a background task. It fails with "task.not_found" if there is no such task.
func (c *Client) Task(ctx context.Context, id string) (*pb.Task, error) {
	return call[*pb.Task](ctx, c, operation{name: "get task", id: id}, &pb.GetTaskRequest{Id: id})
}

// Tasks yields the background tasks that have one of the given statuses, ordered by ID. With no statuses, it yields all
// tasks. Pages are fetched as needed. Iteration stops after an error.
func (c *Client) Tasks(ctx context.Context, statuses ...pb.Task_Status) iter.Seq2[*pb.Task, error] {
	return c.ListTasks(ctx, &pb.ListTasksRequest{Statuses: statuses})
}

// ListTasks is like [Client.Tasks], but supports all of the API's filters.
func (c *Client) ListTasks(ctx context.Context, filter *pb.ListTasksRequest) iter.Seq2[*pb.Task, error] {
	return pages(filter.GetPageToken(), func(token string) ([]*pb.Task, string, error) {
		req := &pb.ListTasksRequest{PageSize: pageSize}
		proto.Merge(req, filter)
		req.PageToken = token
		page, err := call[*pb.ListTasksResponse](ctx, c, operation{name: "list tasks"}, req)
		return page.GetTasks(), page.GetNextPageToken(), err
	})
}

// RedeliverTask delivers a finished task again with the same ID. The request is retried on another server only if the
// first could not be reached.
func (c *Client) RedeliverTask(ctx context.Context, id string) (*pb.Task, error) {
	return call[*pb.Task](ctx, c, operation{name: "redeliver task", id: id, nonIdempotent: true}, &pb.RedeliverTaskRequest{Id: id})
}

// UpdateTask updates a task's webhook with the fields that are set in webhook, and then delivers the task immediately.
func (c *Client) UpdateTask(ctx context.Context, id string, webhook *pb.Webhook) (*pb.Task, error) {
	return call[*pb.Task](ctx, c, operation{name: "update task", id: id}, &pb.UpdateTaskRequest{Id: id, Webhook: webhook})
}

// CancelTask abandons a task. It has no effect on a finished task.
func (c *Client) CancelTask(ctx context.Context, id string) (*pb.Task, error) {
	return call[*pb.Task](ctx, c, operation{name: "cancel task", id: id}, &pb.CancelTaskRequest{Id: id})
}

// DeleteTask removes a task. It fails with "state.conflict" if the task is unfinished.
func (c *Client) DeleteTask(ctx context.Context, id string) error {
	_, err := call[*pb.DeleteTaskResponse](ctx, c, operation{name: "delete task", id: id}, &pb.DeleteTaskRequest{Id: id})
	return err
}
