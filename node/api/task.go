package api

import (
	"context"

	"godwit/actors"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

var _ godwitv1connect.TaskServiceHandler = (*service)(nil)

var tasks = ownedKind(request.CheckID, func(t actors.Task) string { return t.State.ID }, translate.ToTask)

func (s *service) GetTask(ctx context.Context, req *pb.GetTaskRequest) (*pb.Task, error) {
	return tasks.call(ctx, req.GetId(), s.Sets.Task)
}

func (s *service) RedeliverTask(ctx context.Context, req *pb.RedeliverTaskRequest) (*pb.Task, error) {
	return tasks.call(ctx, req.GetId(), s.Sets.RedeliverTask)
}

func (s *service) CancelTask(ctx context.Context, req *pb.CancelTaskRequest) (*pb.Task, error) {
	return tasks.call(ctx, req.GetId(), s.Sets.CancelTask)
}

func (s *service) UpdateTask(ctx context.Context, req *pb.UpdateTaskRequest) (*pb.Task, error) {
	if req.GetWebhook() == nil {
		return nil, translate.Missing("webhook")
	}
	spec, e := translate.ToHook(req.GetWebhook(), "webhook")
	if e == nil {
		spec, e = task.NormalizeUpdate(spec)
	}
	if e != nil {
		return nil, e
	}
	return tasks.call(ctx, req.GetId(), func(ctx context.Context, id string) (actors.Task, error) {
		return s.Sets.UpdateTask(ctx, id, spec)
	})
}

func (s *service) DeleteTask(ctx context.Context, req *pb.DeleteTaskRequest) (*pb.DeleteTaskResponse, error) {
	return &pb.DeleteTaskResponse{}, tasks.remove(ctx, req.GetId(), s.Sets.DeleteTask)
}

func (s *service) ListTasks(ctx context.Context, req *pb.ListTasksRequest) (*pb.ListTasksResponse, error) {
	match, err := among(req.GetStatuses())
	if err != nil {
		return nil, err
	}
	needsAttention := req.GetNeedsAttention()
	fetch := func(ctx context.Context, after string, limit int) ([]actors.Task, bool, error) {
		return s.Sets.Tasks(ctx, after, limit, needsAttention)
	}
	keep := func(t actors.Task) bool {
		return match(string(t.State.Phase)) && (!needsAttention || t.State.Attention() != nil)
	}
	page, next, err := tasks.page(ctx, s.pages, req, fetch, keep)
	return &pb.ListTasksResponse{Tasks: page, NextPageToken: next}, err
}
