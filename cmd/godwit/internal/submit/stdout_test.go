package submit

import (
	"context"
	"net/http/httptest"
	"testing"

	"connectrpc.com/connect/v2"

	"godwit/client"
	"godwit/cmd/godwit/internal/apitest"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
)

// deletingServer is a fake node that deletes only finished transfers.
type deletingServer struct{ apitest.Transfers }

func (s *deletingServer) DeleteTransfer(_ context.Context, r *pb.DeleteTransferRequest) (*pb.DeleteTransferResponse, error) {
	if !client.Terminal(s.ByID[r.GetId()].GetStatus()) {
		return nil, apitest.Refusal(connect.CodeFailedPrecondition, "state.conflict")
	}
	delete(s.ByID, r.GetId())
	return &pb.DeleteTransferResponse{}, nil
}

func TestDeleteDownloadWhileItIsPublished(t *testing.T) {
	publishing := &pb.Transfer{Id: "t", Status: pb.Transfer_RUNNING, Labels: map[string]string{"next": "COMPLETED"}}
	s := &deletingServer{apitest.Transfers{ByID: map[string]*pb.Transfer{"t": publishing}}}
	handler := rpctest.Handler(s)
	server := httptest.NewServer(handler)
	cl, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	err = deleteDownload(t.Context(), &session.Session{Client: cl}, &pb.Transfer{Id: "t"})
	server.Close()
	if err != nil || len(s.ByID) > 0 {
		t.Errorf("got error %v and %d transfers, want none", err, len(s.ByID))
	}
}
