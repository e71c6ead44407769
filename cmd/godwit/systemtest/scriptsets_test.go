package systemtest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/internal/apitest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// scriptSets is a fake that stores groups, completion groups and tasks. No group ever fires, so a
// group that a script waits for has either already ended or never ends.
type scriptSets struct {
	godwitv1connect.UnimplementedCompletionServiceHandler
	godwitv1connect.UnimplementedGroupServiceHandler
	godwitv1connect.UnimplementedTaskServiceHandler
	mu          sync.Mutex // guards what follows
	groups      []*pb.Group
	completions []*pb.CompletionGroup
	tasks       []*pb.Task
}

func newScriptSets() *scriptSets {
	long := timestamppb.New(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	after := timestamppb.New(long.AsTime().Add(1500 * time.Millisecond))
	exit := int32(3)
	refused := &pb.Error{Code: "webhook.status", Message: "it answered 503"}
	return &scriptSets{
		groups: []*pb.Group{{
			Name: "nightly", Behavior: pb.Group_SERIALIZED, Limit: 1, StrictOrder: true, Etag: "v1", CreateTime: long,
			Labels:  map[string]string{"team": "a"},
			Members: &pb.GroupMembers{Total: 2, Running: 1, Queued: 1, Order: []string{"t2", "t1"}},
		}},
		completions: []*pb.CompletionGroup{
			{Id: "good", Enabled: true, Status: pb.CompletionGroup_DONE, Members: &pb.CompletionMembers{Total: 2, Completed: 2}, CreateTime: long},
			{
				Id: "mixed", Enabled: true, Status: pb.CompletionGroup_DONE, Policy: pb.CompletionGroup_ALL_FINISHED, CreateTime: long,
				Members: &pb.CompletionMembers{Total: 3, Completed: 1, Failed: 1, Canceled: 1}, Webhook: &pb.Webhook{Url: "https://hook.example/"},
				Task: &pb.TaskSummary{Id: "k1", Status: pb.Task_SUCCEEDED, Attempts: 2}, Labels: map[string]string{"evil": "\x1b[31m"},
			},
			{
				Id: "lost", Enabled: true, Status: pb.CompletionGroup_FAILED, Members: &pb.CompletionMembers{Total: 1, Completed: 1},
				Error: refused, Task: &pb.TaskSummary{Id: "k2", Status: pb.Task_DEAD_LETTER, Attempts: 9},
			},
			{Id: "waiting", Status: pb.CompletionGroup_OPEN, Members: &pb.CompletionMembers{Total: 1, WaitingOn: []string{"t1"}}},
		},
		tasks: []*pb.Task{
			{Id: "k1", Status: pb.Task_SUCCEEDED, Kind: pb.Task_EXEC, CompletionGroup: "mixed", Attempts: 2, Target: "index", AttemptHistory: []*pb.TaskAttempt{
				{StartTime: long, EndTime: after, Node: "n1", ExitCode: &exit, Output: "no \x1b[31mspace\n\n  on /srv\n", Error: &pb.Error{Code: "exec.failed", Message: "it ended with 3"}},
				{StartTime: long, EndTime: after, Node: "n2", ExitCode: new(int32)},
			}},
			{Id: "k2", Status: pb.Task_DEAD_LETTER, Kind: pb.Task_WEBHOOK, CompletionGroup: "lost", Attempts: 9, Target: "https://hook.example/", Error: refused},
		},
	}
}

func scriptFind[T interface{ comparable }](s *scriptSets, all []T, is func(T) bool, none string, change func(T)) (T, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range all {
		if is(m) {
			change(m)
			return m, nil
		}
	}
	var zero T
	return zero, apitest.Refusal(connect.CodeNotFound, none)
}

func (s *scriptSets) group(name string, change func(*pb.Group)) (*pb.Group, error) {
	g, err := scriptFind(s, s.groups, func(g *pb.Group) bool { return g.GetName() == name }, "group.not_found", change)
	return scriptAnswer(g, err)
}

func (s *scriptSets) completion(id string, change func(*pb.CompletionGroup)) (*pb.CompletionGroup, error) {
	g, err := scriptFind(s, s.completions, func(g *pb.CompletionGroup) bool { return g.GetId() == id }, "completion.not_found", change)
	return scriptAnswer(g, err)
}

func (s *scriptSets) task(id string, change func(*pb.Task)) (*pb.Task, error) {
	t, err := scriptFind(s, s.tasks, func(t *pb.Task) bool { return t.GetId() == id }, "task.not_found", change)
	return scriptAnswer(t, err)
}

func scriptAnswer[T any](m *T, err error) (*T, error) {
	if err != nil {
		return nil, err
	}
	return m, nil
}

func (s *scriptSets) CreateGroup(_ context.Context, r *pb.CreateGroupRequest) (*pb.Group, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.GetGroup().GetBehavior() == 0 {
		r.Group.Behavior = pb.Group_PARALLEL
	}
	s.groups = append(s.groups, r.GetGroup())
	return r.GetGroup(), nil
}

func (s *scriptSets) GetGroup(_ context.Context, r *pb.GetGroupRequest) (*pb.Group, error) {
	return s.group(r.GetName(), func(*pb.Group) {})
}

func (s *scriptSets) ListGroups(context.Context, *pb.ListGroupsRequest) (*pb.ListGroupsResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &pb.ListGroupsResponse{Groups: s.groups}, nil
}

func (s *scriptSets) UpdateGroup(_ context.Context, r *pb.UpdateGroupRequest) (*pb.Group, error) {
	return s.group(r.GetName(), func(g *pb.Group) {
		if b := r.GetBehavior(); b != 0 {
			g.Behavior = b
		}
		if r.Limit != nil {
			g.Limit = r.GetLimit()
		}
		if r.StrictOrder != nil {
			g.StrictOrder = r.GetStrictOrder()
		}
	})
}

func (s *scriptSets) DeleteGroup(_ context.Context, r *pb.DeleteGroupRequest) (*pb.DeleteGroupResponse, error) {
	_, err := s.group(r.GetName(), func(*pb.Group) {})
	return scriptAnswer(&pb.DeleteGroupResponse{}, err)
}

func (s *scriptSets) PauseGroup(_ context.Context, r *pb.PauseGroupRequest) (*pb.Group, error) {
	return s.group(r.GetName(), func(g *pb.Group) { g.Paused = true })
}

func (s *scriptSets) ResumeGroup(_ context.Context, r *pb.ResumeGroupRequest) (*pb.Group, error) {
	return s.group(r.GetName(), func(g *pb.Group) { g.Paused = false })
}

// MoveTransfer moves nothing. It stores the fields of the request as the group's member order.
func (s *scriptSets) MoveTransfer(_ context.Context, r *pb.MoveTransferRequest) (*pb.Group, error) {
	return s.group(r.GetName(), func(g *pb.Group) {
		g.Members.Order = []string{r.GetId(), r.GetWhere().String(), r.GetOther()}
	})
}

// CreateCompletionGroup generates a secret for a webhook that has none, and returns it in the first
// response only.
func (s *scriptSets) CreateCompletionGroup(_ context.Context, r *pb.CreateCompletionGroupRequest) (*pb.CompletionGroup, error) {
	g := r.GetCompletionGroup()
	if old, err := s.completion(g.GetId(), func(*pb.CompletionGroup) {}); err == nil && !(r.GetAgain() && old.GetStatus() == pb.CompletionGroup_DONE) {
		return old, nil
	}
	s.mu.Lock()
	s.completions = slices.DeleteFunc(s.completions, func(old *pb.CompletionGroup) bool { return old.GetId() == g.GetId() })
	s.mu.Unlock()
	g.Status = pb.CompletionGroup_OPEN
	g.Members = &pb.CompletionMembers{}
	answer := proto.CloneOf(g)
	if hook := answer.GetWebhook(); hook != nil {
		g.Webhook.Secret = ""
		if hook.GetSecret() == "" {
			hook.Secret = "whsec_sesame"
		} else {
			hook.Secret = ""
		}
	}
	s.mu.Lock()
	s.completions = append(s.completions, g)
	s.mu.Unlock()
	return answer, nil
}

func (s *scriptSets) GetCompletionGroup(_ context.Context, r *pb.GetCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return s.completion(r.GetId(), func(*pb.CompletionGroup) {})
}

func (s *scriptSets) ListCompletionGroups(_ context.Context, r *pb.ListCompletionGroupsRequest) (*pb.ListCompletionGroupsResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := &pb.ListCompletionGroupsResponse{}
	for _, g := range s.completions {
		if st := r.GetStatuses(); len(st) == 0 || st[0] == g.GetStatus() {
			list.CompletionGroups = append(list.CompletionGroups, g)
		}
	}
	return list, nil
}

func (s *scriptSets) AddTransfers(_ context.Context, r *pb.AddTransfersRequest) (*pb.CompletionGroup, error) {
	return s.completion(r.GetId(), func(g *pb.CompletionGroup) { g.Members.Total += int32(len(r.GetTransfers())) })
}

func (s *scriptSets) EnableCompletionGroup(_ context.Context, r *pb.EnableCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return s.completion(r.GetId(), func(g *pb.CompletionGroup) {
		g.Enabled = true
		g.Status = pb.CompletionGroup_ENABLED
	})
}

func (s *scriptSets) RetryCompletionGroup(_ context.Context, r *pb.RetryCompletionGroupRequest) (*pb.CompletionGroup, error) {
	_, err := s.completion(r.GetId(), func(*pb.CompletionGroup) {})
	return scriptAnswer(&pb.CompletionGroup{Id: "again", Parent: r.GetId(), Status: pb.CompletionGroup_ENABLED}, err)
}

func (s *scriptSets) DeleteCompletionGroup(_ context.Context, r *pb.DeleteCompletionGroupRequest) (*pb.DeleteCompletionGroupResponse, error) {
	_, err := s.completion(r.GetId(), func(*pb.CompletionGroup) {})
	return scriptAnswer(&pb.DeleteCompletionGroupResponse{}, err)
}

func (s *scriptSets) GetTask(_ context.Context, r *pb.GetTaskRequest) (*pb.Task, error) {
	return s.task(r.GetId(), func(*pb.Task) {})
}

func (s *scriptSets) ListTasks(_ context.Context, r *pb.ListTasksRequest) (*pb.ListTasksResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := &pb.ListTasksResponse{}
	for _, t := range s.tasks {
		if st := r.GetStatuses(); len(st) == 0 || st[0] == t.GetStatus() {
			list.Tasks = append(list.Tasks, t)
		}
	}
	return list, nil
}

func (s *scriptSets) RedeliverTask(_ context.Context, r *pb.RedeliverTaskRequest) (*pb.Task, error) {
	return s.task(r.GetId(), func(t *pb.Task) {
		t.Status = pb.Task_PENDING
		t.Error = nil
	})
}

func (s *scriptSets) UpdateTask(_ context.Context, r *pb.UpdateTaskRequest) (*pb.Task, error) {
	return s.task(r.GetId(), func(t *pb.Task) {
		t.Status = pb.Task_PENDING
		t.Error = nil
		t.Target = fmt.Sprint(r.GetWebhook().GetUrl(), r.GetWebhook().GetHeaders())
	})
}

func (s *scriptSets) CancelTask(_ context.Context, r *pb.CancelTaskRequest) (*pb.Task, error) {
	return s.task(r.GetId(), func(t *pb.Task) { t.Status = pb.Task_DEAD_LETTER })
}

func (s *scriptSets) DeleteTask(_ context.Context, r *pb.DeleteTaskRequest) (*pb.DeleteTaskResponse, error) {
	_, err := s.task(r.GetId(), func(*pb.Task) {})
	return scriptAnswer(&pb.DeleteTaskResponse{}, err)
}
