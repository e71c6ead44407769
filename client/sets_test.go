package client_test

import (
	"context"
	"errors"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// fakeSets is a server of groups and tasks. It records each call; fail, if set, decides whether
// the call fails.
type fakeSets struct {
	godwitv1connect.UnimplementedCompletionServiceHandler
	godwitv1connect.UnimplementedGroupServiceHandler
	godwitv1connect.UnimplementedTaskServiceHandler
	fail func(name string) error

	mu    sync.Mutex
	calls []string
	// created and statuses are the arguments of the latest calls.
	created  []*pb.CompletionGroup
	statuses []pb.CompletionGroup_Status
	// becomes lists the statuses that the server reports for a group, one after another.
	becomes []pb.CompletionGroup_Status
}

func (s *fakeSets) record(name string) error {
	s.mu.Lock()
	s.calls = append(s.calls, name)
	s.mu.Unlock()
	if s.fail == nil {
		return nil
	}
	return s.fail(name)
}

// recordedCalls are the calls so far.
func (s *fakeSets) recordedCalls() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.calls)
}

func recordCall[T any](s *fakeSets, name string, m *T) (*T, error) {
	return m, s.record(name)
}

func (s *fakeSets) CreateGroup(_ context.Context, r *pb.CreateGroupRequest) (*pb.Group, error) {
	return recordCall(s, "create group", r.GetGroup())
}

func (s *fakeSets) GetGroup(_ context.Context, r *pb.GetGroupRequest) (*pb.Group, error) {
	return recordCall(s, "get group", &pb.Group{Name: r.GetName()})
}

func (s *fakeSets) UpdateGroup(_ context.Context, r *pb.UpdateGroupRequest) (*pb.Group, error) {
	return recordCall(s, "update group", &pb.Group{Name: r.GetName(), Limit: r.GetLimit()})
}

func (s *fakeSets) DeleteGroup(context.Context, *pb.DeleteGroupRequest) (*pb.DeleteGroupResponse, error) {
	return recordCall(s, "delete group", &pb.DeleteGroupResponse{})
}

func (s *fakeSets) PauseGroup(_ context.Context, r *pb.PauseGroupRequest) (*pb.Group, error) {
	return recordCall(s, "pause group", &pb.Group{Name: r.GetName(), Paused: true})
}

func (s *fakeSets) ResumeGroup(_ context.Context, r *pb.ResumeGroupRequest) (*pb.Group, error) {
	return recordCall(s, "resume group", &pb.Group{Name: r.GetName()})
}

func (s *fakeSets) MoveTransfer(_ context.Context, r *pb.MoveTransferRequest) (*pb.Group, error) {
	return recordCall(s, "move transfer", &pb.Group{Name: r.GetName(), Members: &pb.GroupMembers{Order: []string{r.GetId()}}})
}

// ListGroups returns two pages with two groups each.
func (s *fakeSets) ListGroups(_ context.Context, r *pb.ListGroupsRequest) (*pb.ListGroupsResponse, error) {
	if r.GetPageToken() == "" {
		return recordCall(s, "list groups", &pb.ListGroupsResponse{Groups: []*pb.Group{{Name: "a"}, {Name: "b"}}, NextPageToken: "b"})
	}
	return recordCall(s, "list groups", &pb.ListGroupsResponse{Groups: []*pb.Group{{Name: "c"}, {Name: "d"}}})
}

func (s *fakeSets) CreateCompletionGroup(_ context.Context, r *pb.CreateCompletionGroupRequest) (*pb.CompletionGroup, error) {
	s.mu.Lock()
	s.created = append(s.created, r.GetCompletionGroup())
	s.mu.Unlock()
	return recordCall(s, "create completion group", r.GetCompletionGroup())
}

func (s *fakeSets) GetCompletionGroup(_ context.Context, r *pb.GetCompletionGroupRequest) (*pb.CompletionGroup, error) {
	g := &pb.CompletionGroup{Id: r.GetId()}
	s.mu.Lock()
	if len(s.becomes) > 0 {
		g.Status = s.becomes[0]
		s.becomes = s.becomes[1:]
	}
	s.mu.Unlock()
	return recordCall(s, "get completion group", g)
}

func (s *fakeSets) ListCompletionGroups(_ context.Context, r *pb.ListCompletionGroupsRequest) (*pb.ListCompletionGroupsResponse, error) {
	s.mu.Lock()
	s.statuses = r.GetStatuses()
	s.mu.Unlock()
	return recordCall(s, "list completion groups", &pb.ListCompletionGroupsResponse{CompletionGroups: []*pb.CompletionGroup{{Id: "c1"}}})
}

func (s *fakeSets) AddTransfers(_ context.Context, r *pb.AddTransfersRequest) (*pb.CompletionGroup, error) {
	return recordCall(s, "add transfers", &pb.CompletionGroup{Id: r.GetId(), Members: &pb.CompletionMembers{WaitingOn: r.GetTransfers()}})
}

func (s *fakeSets) EnableCompletionGroup(_ context.Context, r *pb.EnableCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return recordCall(s, "enable completion group", &pb.CompletionGroup{Id: r.GetId(), Enabled: true})
}

func (s *fakeSets) RetryCompletionGroup(_ context.Context, r *pb.RetryCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return recordCall(s, "retry completion group", &pb.CompletionGroup{Id: "new", Parent: r.GetId()})
}

func (s *fakeSets) DeleteCompletionGroup(context.Context, *pb.DeleteCompletionGroupRequest) (*pb.DeleteCompletionGroupResponse, error) {
	return recordCall(s, "delete completion group", &pb.DeleteCompletionGroupResponse{})
}

func (s *fakeSets) GetTask(_ context.Context, r *pb.GetTaskRequest) (*pb.Task, error) {
	return recordCall(s, "get task", &pb.Task{Id: r.GetId()})
}

func (s *fakeSets) ListTasks(context.Context, *pb.ListTasksRequest) (*pb.ListTasksResponse, error) {
	return recordCall(s, "list tasks", &pb.ListTasksResponse{Tasks: []*pb.Task{{Id: "k1"}}})
}

func (s *fakeSets) RedeliverTask(_ context.Context, r *pb.RedeliverTaskRequest) (*pb.Task, error) {
	return recordCall(s, "redeliver task", &pb.Task{Id: r.GetId(), Status: pb.Task_PENDING})
}

func (s *fakeSets) UpdateTask(_ context.Context, r *pb.UpdateTaskRequest) (*pb.Task, error) {
	return recordCall(s, "update task", &pb.Task{Id: r.GetId(), Target: r.GetWebhook().GetUrl()})
}

func (s *fakeSets) CancelTask(_ context.Context, r *pb.CancelTaskRequest) (*pb.Task, error) {
	return recordCall(s, "cancel task", &pb.Task{Id: r.GetId(), Status: pb.Task_DEAD_LETTER})
}

func (s *fakeSets) DeleteTask(context.Context, *pb.DeleteTaskRequest) (*pb.DeleteTaskResponse, error) {
	return recordCall(s, "delete task", &pb.DeleteTaskResponse{})
}

func (s *fakeSets) serve(t *testing.T) string {
	t.Helper()
	server := httptest.NewServer(rpctest.Handler(s))
	t.Cleanup(server.Close)
	return server.URL
}

// outcome is the result of a call as text.
type outcome struct {
	text string
	err  error
}

func outcomeOf(text string, err error) outcome { return outcome{text, err} }

// setCalls returns all calls for groups and tasks with their expected results, keyed by the name
// that the server records.
func setCalls(ctx context.Context, c *client.Client) map[string]func() (got outcome, want string) {
	g := func(g *pb.Group, err error) outcome { return outcomeOf(g.GetName(), err) }
	cg := func(g *pb.CompletionGroup, err error) outcome { return outcomeOf(g.GetId(), err) }
	limit := int32(7)
	return map[string]func() (outcome, string){
		"create group": func() (outcome, string) { return g(c.CreateGroup(ctx, &pb.Group{Name: "g"})), "g" },
		"get group":    func() (outcome, string) { return g(c.Group(ctx, "g")), "g" },
		"update group": func() (outcome, string) {
			m, err := c.UpdateGroup(ctx, &pb.UpdateGroupRequest{Name: "g", Limit: &limit})
			return outcomeOf(strconv.Itoa(int(m.GetLimit())), err), "7"
		},
		"delete group": func() (outcome, string) { return outcomeOf("", c.DeleteGroup(ctx, "g")), "" },
		"pause group":  func() (outcome, string) { return g(c.PauseGroup(ctx, "g")), "g" },
		"resume group": func() (outcome, string) { return g(c.ResumeGroup(ctx, "g")), "g" },
		"move transfer": func() (outcome, string) {
			m, err := c.MoveTransfer(ctx, &pb.MoveTransferRequest{Name: "g", Id: "t1"})
			return outcomeOf(m.GetMembers().GetOrder()[0], err), "t1"
		},
		"create completion group": func() (outcome, string) {
			return cg(c.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: "c"})), "c"
		},
		"get completion group": func() (outcome, string) { return cg(c.CompletionGroup(ctx, "c")), "c" },
		"add transfers": func() (outcome, string) {
			m, err := c.AddTransfers(ctx, "c", "t1", "t2")
			return outcomeOf(m.GetMembers().GetWaitingOn()[1], err), "t2"
		},
		"enable completion group": func() (outcome, string) { return cg(c.EnableCompletionGroup(ctx, "c")), "c" },
		"delete completion group": func() (outcome, string) { return outcomeOf("", c.DeleteCompletionGroup(ctx, "c")), "" },
		"get task": func() (outcome, string) {
			m, err := c.Task(ctx, "k")
			return outcomeOf(m.GetId(), err), "k"
		},
	}
}

func TestSetsFailOver(t *testing.T) {
	broken := &fakeSets{fail: func(string) error { return abortConnection() }}
	s := &fakeSets{}
	urls := []string{broken.serve(t), s.serve(t)}
	for name := range setCalls(t.Context(), nil) {
		c := connectTo(t, urls...)
		got, want := setCalls(t.Context(), c)[name]()
		if got.err != nil || got.text != want || !slices.Contains(s.recordedCalls(), name) || !slices.Contains(broken.recordedCalls(), name) {
			t.Errorf("%s = %q, %v after the calls %v and %v; want %q, nil after a call to both servers",
				name, got.text, got.err, broken.recordedCalls(), s.recordedCalls(), want)
		}
	}
}

// Calls that are not idempotent are repeated on another server only if they were not executed.
func TestSetsDoneOnce(t *testing.T) {
	retry := func(c *client.Client) error { _, err := c.RetryCompletionGroup(t.Context(), "c"); return err }
	redeliver := func(c *client.Client) error { _, err := c.RedeliverTask(t.Context(), "k"); return err }
	update := func(c *client.Client) error {
		_, err := c.UpdateGroup(t.Context(), &pb.UpdateGroupRequest{Name: "g", Etag: "v1"})
		return err
	}
	for name, do := range map[string]func(*client.Client) error{
		"retry completion group": retry, "redeliver task": redeliver, "update group": update,
	} {
		broken := &fakeSets{fail: func(string) error { return abortConnection() }}
		stopping := &fakeSets{}
		s := &fakeSets{}
		stopping.fail = func(string) error { return refusal(connect.CodeUnavailable, "server.stopping", "bye", true) }
		if err := do(connectTo(t, broken.serve(t), s.serve(t))); client.CodeOf(err) != client.CodeUnreachable || len(s.recordedCalls()) != 0 {
			t.Errorf("%s: %v, then %v", name, err, s.recordedCalls())
		}
		if err := do(connectTo(t, unusedURL(t), stopping.serve(t), s.serve(t))); err != nil || !slices.Equal(s.recordedCalls(), []string{name}) {
			t.Errorf("%s past an unreachable and a stopping server: %v with the calls %v at the third, want nil and that one call",
				name, err, s.recordedCalls())
		}
	}
}

func TestListsOfSets(t *testing.T) {
	s := &fakeSets{}
	c := connectTo(t, unusedURL(t), s.serve(t))
	names := ""
	for g, err := range c.Groups(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		names += g.GetName()
		if g.GetName() == "c" {
			break
		}
	}
	if names != "abc" {
		t.Errorf("groups %q", names)
	}
	for g, err := range c.CompletionGroups(t.Context(), pb.CompletionGroup_OPEN) {
		if err != nil || g.GetId() != "c1" || !slices.Equal(s.statuses, []pb.CompletionGroup_Status{pb.CompletionGroup_OPEN}) {
			t.Errorf("%v, %v, asked for %v", g, err, s.statuses)
		}
	}
	s.fail = func(string) error { return refusal(connect.CodeInvalidArgument, "page.token", "no", false) }
	n := 0
	for _, err := range c.Tasks(t.Context()) {
		n++
		if client.CodeOf(err) != "page.token" || n > 1 {
			t.Errorf("tasks: %v", err)
		}
	}
}

// If the response is lost, the repeated call does not create a second group.
func TestCompletionGroupsHaveIdsBeforeTheyAreSent(t *testing.T) {
	first := true
	s := &fakeSets{}
	s.fail = func(string) error {
		if first {
			first = false
			return abortConnection()
		}
		return nil
	}
	g, err := connectTo(t, s.serve(t)).CreateCompletionGroup(t.Context(), &pb.CompletionGroup{})
	if err != nil || len(s.created) != 2 || len(g.GetId()) != 26 || s.created[0].GetId() != s.created[1].GetId() {
		t.Errorf("CreateCompletionGroup = %v, %v after sending %v; want two requests with the same id of 26 characters", g, err, s.created)
	}
}

func TestWaitCompletionGroup(t *testing.T) {
	s := &fakeSets{becomes: []pb.CompletionGroup_Status{pb.CompletionGroup_OPEN, pb.CompletionGroup_TRIGGERED, pb.CompletionGroup_FAILED}}
	calls := 0
	s.fail = func(string) error {
		calls++
		if calls == 2 {
			return abortConnection()
		}
		return nil
	}
	var seen []pb.CompletionGroup_Status
	last, err := connectTo(t, s.serve(t)).WaitCompletionGroup(t.Context(), "c", func(g *pb.CompletionGroup) { seen = append(seen, g.GetStatus()) })
	if err != nil || last.GetStatus() != pb.CompletionGroup_FAILED || len(seen) < 2 || !client.CompletionEnded(last.GetStatus()) {
		t.Errorf("%v, %v, saw %v", last, err, seen)
	}
}

func TestWaitCompletionGroupEnds(t *testing.T) {
	open := &fakeSets{}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := connectTo(t, open.serve(t)).WaitCompletionGroup(ctx, "c", func(*pb.CompletionGroup) { cancel() })
	if !errors.Is(err, context.Canceled) || client.CodeOf(err) != client.CodeInterrupted {
		t.Errorf("canceled: %v", err)
	}
	none := &fakeSets{fail: func(string) error { return refusal(connect.CodeNotFound, "completion.not_found", "none", false) }}
	if _, err := connectTo(t, none.serve(t)).WaitCompletionGroup(t.Context(), "c", nil); client.CodeOf(err) != "completion.not_found" {
		t.Errorf("not there: %v", err)
	}
	c, err := client.New(client.Config{Servers: []string{unusedURL(t)}, MinBackoff: 1, MaxBackoff: 1, ReconnectFor: time.Nanosecond})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.WaitCompletionGroup(t.Context(), "c", nil); client.CodeOf(err) != client.CodeUnreachable {
		t.Errorf("no server: %v", err)
	}
}
