package client

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// Task returns the current state of a background task. An unknown id fails with "task.not_found".
func (c *Client) Task(ctx context.Context, id string) (*pb.Task, error) {
	return call[*pb.Task](ctx, c, operation{name: "get task", id: id}, &pb.GetTaskRequest{Id: id})
}

// Tasks yields the background tasks with one of the statuses, or all tasks if no status is given,
// ordered by id. It fetches pages as needed. An error ends the sequence.
func (c *Client) Tasks(ctx context.Context, statuses ...pb.Task_Status) iter.Seq2[*pb.Task, error] {
	return c.ListTasks(ctx, &pb.ListTasksRequest{Statuses: statuses})
}

// ListTasks is like [Client.Tasks], with all filters of the API.
func (c *Client) ListTasks(ctx context.Context, filter *pb.ListTasksRequest) iter.Seq2[*pb.Task, error] {
	return pages(filter.GetPageToken(), func(token string) ([]*pb.Task, string, error) {
		req := &pb.ListTasksRequest{PageSize: pageSize}
		proto.Merge(req, filter)
		req.PageToken = token
		page, err := call[*pb.ListTasksResponse](ctx, c, operation{name: "list tasks"}, req)
		return page.GetTasks(), page.GetNextPageToken(), err
	})
}

// RedeliverTask delivers a finished task again, under the same id. The request is sent to another server only if the
// first server was not reached.
func (c *Client) RedeliverTask(ctx context.Context, id string) (*pb.Task, error) {
	return call[*pb.Task](ctx, c, operation{name: "redeliver task", id: id, nonIdempotent: true}, &pb.RedeliverTaskRequest{Id: id})
}

// UpdateTask changes the webhook of a task: fields that are set in webhook replace the task's
// values. The task is then delivered immediately.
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
