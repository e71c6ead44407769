package submit

import (
	"context"
	"net/http/httptest"
	"testing"

	"connectrpc.com/connect"

	"godwit/client"
	"godwit/cmd/godwit/internal/apitest"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// deletingServer is a fake node that deletes only finished transfers.
type deletingServer struct{ apitest.Transfers }

func (s *deletingServer) DeleteTransfer(_ context.Context, r *connect.Request[pb.DeleteTransferRequest]) (*connect.Response[pb.DeleteTransferResponse], error) {
	if !client.Terminal(s.ByID[r.Msg.GetId()].GetStatus()) {
		return nil, apitest.Refusal(connect.CodeFailedPrecondition, "state.conflict")
	}
	delete(s.ByID, r.Msg.GetId())
	return connect.NewResponse(&pb.DeleteTransferResponse{}), nil
}

func TestDeleteDownloadWhileItIsPublished(t *testing.T) {
	publishing := &pb.Transfer{Id: "t", Status: pb.Transfer_RUNNING, Labels: map[string]string{"next": "COMPLETED"}}
	s := &deletingServer{apitest.Transfers{ByID: map[string]*pb.Transfer{"t": publishing}}}
	_, handler := godwitv1connect.NewTransferServiceHandler(s)
	server := httptest.NewServer(handler)
	cl, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	err = deleteDownload(t.Context(), &session.Session{Client: cl, Servers: []string{server.URL}}, &pb.Transfer{Id: "t"})
	server.Close()
	if err != nil || len(s.ByID) > 0 {
		t.Errorf("got error %v and %d transfers, want none", err, len(s.ByID))
	}
}
