package godwit

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// managerOf serves a service until the test ends, and returns a manager that calls it.
func managerOf(t *testing.T, service http.Handler) *Manager {
	t.Helper()
	server := httptest.NewServer(service)
	t.Cleanup(server.Close)
	c, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	return New(c)
}

// replay is a service that sends some states to each watch. A real node may skip any of them.
type replay struct {
	godwitv1connect.UnimplementedTransferServiceHandler
	states []*pb.Transfer
}

func (r replay) WatchTransfers(_ context.Context, _ *pb.WatchTransfersRequest, stream godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	for _, state := range r.states {
		if err := stream.Send(&pb.WatchTransfersResponse{Transfer: state}); err != nil {
			return err
		}
	}
	return nil
}

// idle is a service whose transfers were created an hour ago, and stay idle. Each is named after its group.
type idle struct {
	godwitv1connect.UnimplementedTransferServiceHandler
	godwitv1connect.UnimplementedCompletionServiceHandler
}

func idleMember(group string) *pb.Transfer {
	return &pb.Transfer{Id: group, CompletionGroup: group, Status: pb.Transfer_IDLE, CreateTime: timestamppb.New(time.Now().Add(-time.Hour))}
}

func (idle) GetTransfer(_ context.Context, r *pb.GetTransferRequest) (*pb.Transfer, error) {
	return idleMember(r.GetId()), nil
}

func (idle) GetCompletionGroup(_ context.Context, r *pb.GetCompletionGroupRequest) (*pb.CompletionGroup, error) {
	return &pb.CompletionGroup{Enabled: r.GetId() == "enabled"}, nil
}

func (idle) WatchTransfers(ctx context.Context, r *pb.WatchTransfersRequest, stream godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	err := stream.Send(&pb.WatchTransfersResponse{Transfer: idleMember(r.GetIds()[0])})
	<-ctx.Done()
	return err
}

func TestWaitEndsForAnAbandonedMember(t *testing.T) {
	m := managerOf(t, rpctest.Handler(idle{}))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	last, err := m.snapshot(idleMember("open")).Wait(ctx)
	if last.Status != Idle || client.CodeOf(err) != "state.conflict" || !strings.Contains(err.Error(), "StartGroup") {
		t.Errorf("Wait returns the status %s and the error %v", last.Status, err)
	}
	m.endIfAbandoned(ctx, "enabled", func(error) { t.Error("the member of an enabled group counts as abandoned") })
}

func TestWatchDropsEqualStates(t *testing.T) {
	handler := rpctest.Handler(replay{states: []*pb.Transfer{
		{Id: "a", Status: pb.Transfer_QUEUED, Attempts: 1},
		{Id: "a", Status: pb.Transfer_QUEUED, Attempts: 1, Priority: pb.PriorityClass_HIGH},
		{Id: "a", Status: pb.Transfer_QUEUED, Attempts: 2, Priority: pb.PriorityClass_HIGH},
		{Id: "a", Status: pb.Transfer_COMPLETED, Attempts: 3},
	}})
	m := managerOf(t, handler)
	var attempts []int32
	for state, err := range m.snapshot(&pb.Transfer{Id: "a"}).Watch(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		attempts = append(attempts, state.attempts)
	}
	if !slices.Equal(attempts, []int32{1, 2, 3}) {
		t.Errorf("Watch yields the attempts %v, want each once", attempts)
	}
}

func TestEarlierRefusalIsNoReasonForAnotherPause(t *testing.T) {
	refusal := &pb.Error{Code: "http.status", WebErrorStatus: "FORBIDDEN"}
	for attention, want := range map[string]bool{"http.status": true, "work.interrupted": false, "work.paused": false} {
		got := new(Manager).snapshot(&pb.Transfer{
			Status:         pb.Transfer_PAUSED,
			Error:          refusal,
			Attention:      &pb.Error{Code: attention},
			AttemptHistory: []*pb.Attempt{{StatusCode: http.StatusForbidden}},
		})
		if errors.Is(got.Err, fs.ErrPermission) != want || (got.HTTPStatus == http.StatusForbidden) != want {
			t.Errorf("a pause with %s has the error %v and the status %d; want a refusal: %t", attention, got.Err, got.HTTPStatus, want)
		}
	}
}
