package api

import (
	"context"

	"connectrpc.com/connect"

	"godwit/actors"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

var _ godwitv1connect.TaskServiceHandler = (*service)(nil)

var tasks = ownedKind(request.CheckID, func(t actors.Task) string { return t.State.ID }, translate.ToTask)

func (s *service) GetTask(ctx context.Context, req *connect.Request[pb.GetTaskRequest]) (*connect.Response[pb.Task], error) {
	return tasks.call(ctx, req.Msg.GetId(), s.sets.Task)
}

func (s *service) RedeliverTask(ctx context.Context, req *connect.Request[pb.RedeliverTaskRequest]) (*connect.Response[pb.Task], error) {
	return tasks.call(ctx, req.Msg.GetId(), s.sets.RedeliverTask)
}

func (s *service) CancelTask(ctx context.Context, req *connect.Request[pb.CancelTaskRequest]) (*connect.Response[pb.Task], error) {
	return tasks.call(ctx, req.Msg.GetId(), s.sets.CancelTask)
}

func (s *service) UpdateTask(ctx context.Context, req *connect.Request[pb.UpdateTaskRequest]) (*connect.Response[pb.Task], error) {
	if req.Msg.GetWebhook() == nil {
		return nil, translate.Missing("webhook")
	}
	spec, e := translate.ToHook(req.Msg.GetWebhook(), "webhook")
	if e == nil {
		spec, e = task.NormalizeUpdate(spec)
	}
	if e != nil {
		return nil, e
	}
	return tasks.call(ctx, req.Msg.GetId(), func(ctx context.Context, id string) (actors.Task, error) {
		return s.sets.UpdateTask(ctx, id, spec)
	})
}

func (s *service) DeleteTask(ctx context.Context, req *connect.Request[pb.DeleteTaskRequest]) (*connect.Response[pb.DeleteTaskResponse], error) {
	return connect.NewResponse(&pb.DeleteTaskResponse{}), tasks.remove(ctx, req.Msg.GetId(), s.sets.DeleteTask)
}

func (s *service) ListTasks(ctx context.Context, req *connect.Request[pb.ListTasksRequest]) (*connect.Response[pb.ListTasksResponse], error) {
	match, err := among(req.Msg.GetStatuses())
	if err != nil {
		return nil, err
	}
	needsAttention := req.Msg.GetNeedsAttention()
	if needsAttention {
		ctx = actors.WithoutCalm(ctx)
	}
	keep := func(t actors.Task) bool {
		return match(string(t.State.Phase)) && (!needsAttention || t.State.Attention() != nil)
	}
	page, next, err := tasks.page(ctx, s.pages, req.Msg, s.sets.Tasks, keep)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&pb.ListTasksResponse{Tasks: page, NextPageToken: next}), nil
}
