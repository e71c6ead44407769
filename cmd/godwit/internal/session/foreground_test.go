package session

import (
	"context"
	"errors"
	"net/http/httptest"
	"testing"

	"connectrpc.com/connect"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

var unattended = &pb.Transfer{Id: "a", Status: pb.Transfer_PAUSED, PauseReasons: []pb.Transfer_PauseReason{pb.Transfer_SYSTEM_POLICY}}

// lateServer reports a transfer as paused although the transfer has already ended.
type lateServer struct {
	godwitv1connect.UnimplementedTransferServiceHandler
}

func (lateServer) WatchTransfers(_ context.Context, _ *connect.Request[pb.WatchTransfersRequest], s *connect.ServerStream[pb.WatchTransfersResponse]) error {
	return errors.Join(
		s.Send(&pb.WatchTransfersResponse{Transfer: unattended}),
		s.Send(&pb.WatchTransfersResponse{Transfer: &pb.Transfer{Id: "a", Status: pb.Transfer_COMPLETED}}),
	)
}

// GetTransfer is answered a moment before the end of the transfer.
func (lateServer) GetTransfer(context.Context, *connect.Request[pb.GetTransferRequest]) (*connect.Response[pb.Transfer], error) {
	return connect.NewResponse(unattended), nil
}

func (lateServer) ResumeTransfer(context.Context, *connect.Request[pb.ResumeTransferRequest]) (*connect.Response[pb.Transfer], error) {
	err := connect.NewError(connect.CodeFailedPrecondition, errors.New("it has completed"))
	detail, detailErr := connect.NewErrorDetail(&pb.Error{Code: "state.conflict", Message: "it has completed"})
	if detailErr != nil {
		return nil, detailErr
	}
	err.AddDetail(detail)
	return nil, err
}

func TestTransferEndsWhileItIsResumed(t *testing.T) {
	_, handler := godwitv1connect.NewTransferServiceHandler(lateServer{})
	server := httptest.NewServer(handler)
	defer server.Close()
	c, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	s := &Session{Client: c}
	var last *pb.Transfer
	for transfer, err := range s.WatchAndResume(t.Context(), "a") {
		if err != nil {
			t.Fatal(err)
		}
		last = transfer
	}
	if last.GetStatus() != pb.Transfer_COMPLETED {
		t.Errorf("it ended as %v", last)
	}
}
