package godwit

import (
	"context"
	"net/http/httptest"
	"slices"
	"testing"

	"connectrpc.com/connect"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// replay is a service that sends some states to each watch. A real node may skip any of them.
type replay struct {
	godwitv1connect.UnimplementedTransferServiceHandler
	states []*pb.Transfer
}

func (r replay) WatchTransfers(_ context.Context, _ *connect.Request[pb.WatchTransfersRequest], stream *connect.ServerStream[pb.WatchTransfersResponse]) error {
	for _, state := range r.states {
		if err := stream.Send(&pb.WatchTransfersResponse{Transfer: state}); err != nil {
			return err
		}
	}
	return nil
}

func TestWatchDropsEqualStates(t *testing.T) {
	_, handler := godwitv1connect.NewTransferServiceHandler(replay{states: []*pb.Transfer{
		{Id: "a", Status: pb.Transfer_QUEUED, Attempts: 1},
		{Id: "a", Status: pb.Transfer_QUEUED, Attempts: 1, Priority: pb.PriorityClass_HIGH},
		{Id: "a", Status: pb.Transfer_QUEUED, Attempts: 2, Priority: pb.PriorityClass_HIGH},
		{Id: "a", Status: pb.Transfer_COMPLETED, Attempts: 3},
	}})
	server := httptest.NewServer(handler)
	defer server.Close()
	m := New(must(client.New(client.Config{Servers: []string{server.URL}})))
	var attempts []int32
	for state, err := range m.snapshot(&pb.Transfer{Id: "a"}).Watch(t.Context()) {
		attempts = append(attempts, must(state, err).attempts)
	}
	if !slices.Equal(attempts, []int32{1, 2, 3}) {
		t.Errorf("Watch yields the attempts %v, want each once", attempts)
	}
}
