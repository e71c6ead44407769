package session

import (
	"context"
	"errors"
	"net/http/httptest"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

var unattended = &pb.Transfer{Id: "a", Status: pb.Transfer_PAUSED, PauseReasons: []pb.Transfer_PauseReason{pb.Transfer_SYSTEM_POLICY}}

// lateServer reports a transfer as paused although the transfer has already ended.
type lateServer struct {
	godwitv1connect.UnimplementedTransferServiceHandler
}

func (lateServer) WatchTransfers(_ context.Context, _ *pb.WatchTransfersRequest, s godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	return errors.Join(
		s.Send(&pb.WatchTransfersResponse{Transfer: unattended}),
		s.Send(&pb.WatchTransfersResponse{Transfer: &pb.Transfer{Id: "a", Status: pb.Transfer_COMPLETED}}),
	)
}

// GetTransfer is answered a moment before the end of the transfer.
func (lateServer) GetTransfer(context.Context, *pb.GetTransferRequest) (*pb.Transfer, error) {
	return unattended, nil
}

func (lateServer) ResumeTransfer(context.Context, *pb.ResumeTransferRequest) (*pb.Transfer, error) {
	err := connect.NewError(connect.CodeFailedPrecondition, "it has completed")
	detail, detailErr := connectproto.NewErrorDetail(&pb.Error{Code: "state.conflict", Message: "it has completed"})
	if detailErr != nil {
		return nil, detailErr
	}
	err = err.WithDetail(detail)
	return nil, err
}

func TestTransferEndsWhileItIsResumed(t *testing.T) {
	handler := rpctest.Handler(lateServer{})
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
