package systemtest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/cmd/godwit/internal/apitest"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// scriptTransfers is a transfer service for scripts; the token, if one is
// sent, must be "sesame".
type scriptTransfers struct {
	apitest.Transfers
	order []string
}

// scriptAPI starts a server for scripts, which also has nodes, groups and tasks.
func scriptAPI(nodes *scriptNodes) (url string, stop func()) {
	size := int64(10)
	s := &scriptTransfers{Transfers: apitest.Transfers{ByID: map[string]*pb.Transfer{}}}
	for _, t := range []*pb.Transfer{
		{Id: "done", Status: pb.Transfer_COMPLETED, Labels: map[string]string{"result": "there"}, Checksums: &pb.Checksums{Sha256: "00ff"}},
		{Id: "broken", Status: pb.Transfer_FAILED, Error: &pb.Error{Code: "http.status", Message: "server responded with 404"}},
		{Id: "wrong", Status: pb.Transfer_FAILED, Error: &pb.Error{Code: "checksum.mismatch", Message: "the content is another"}},
		{Id: "stopped", Status: pb.Transfer_CANCELED, CancelReason: "not needed"},
		{Id: "waiting", Status: pb.Transfer_PAUSED, Owner: &pb.Owner{Node: "n1", Epoch: 3}, PauseReasons: []pb.Transfer_PauseReason{pb.Transfer_APPLICATION}},
	} {
		t.Source = &pb.Endpoint{Url: "https://origin.example/" + t.GetId()}
		t.Destination = &pb.Endpoint{Url: "file:///srv/" + t.GetId()}
		t.Progress = &pb.Progress{BytesDone: 10, BytesTotal: &size}
		s.ByID[t.GetId()] = t
		s.order = append(s.order, t.GetId())
	}
	sets := newScriptSets()
	handler := rpctest.Handler(s, nodes, sets)
	handler.HandleFunc("GET /readyz", nodes.serveReady)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if token := r.Header.Get("Authorization"); token != "" && token != "Bearer sesame" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	return server.URL, server.Close
}

func (s *scriptTransfers) GetTransfer(_ context.Context, r *pb.GetTransferRequest) (*pb.Transfer, error) {
	if t := s.ByID[r.GetId()]; t != nil {
		return t, nil
	}
	return nil, apitest.Refusal(connect.CodeNotFound, "transfer.not_found")
}

// ListTransfers returns two transfers per page, regardless of the request.
func (s *scriptTransfers) ListTransfers(_ context.Context, r *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
	page := &pb.ListTransfersResponse{}
	passed := r.GetPageToken() == ""
	for _, id := range s.order {
		t := s.ByID[id]
		if len(page.GetTransfers()) == 2 {
			page.NextPageToken = page.GetTransfers()[1].GetId()
			break
		}
		if passed && matches(t, r.GetStatuses()) && (t.GetAcknowledgeTime() == nil || !r.GetUnacknowledged()) {
			page.Transfers = append(page.Transfers, t)
		}
		passed = passed || id == r.GetPageToken()
	}
	return page, nil
}

func matches(t *pb.Transfer, statuses []pb.Transfer_Status) bool {
	for _, s := range statuses {
		if s == t.GetStatus() {
			return true
		}
	}
	return len(statuses) == 0
}

func (s *scriptTransfers) UpdateTransfer(_ context.Context, r *pb.UpdateTransferRequest) (*pb.Transfer, error) {
	t := s.ByID[r.GetId()]
	t.LimitRate = r.GetLimitRate()
	if r.Group != nil {
		t.Group = r.GetGroup()
	}
	if r.CompletionGroup != nil {
		t.CompletionGroup = r.GetCompletionGroup()
	}
	return t, nil
}

func (s *scriptTransfers) AcknowledgeTransfer(_ context.Context, r *pb.AcknowledgeTransferRequest) (*pb.Transfer, error) {
	t := s.ByID[r.GetId()]
	if !client.Terminal(t.GetStatus()) {
		return nil, apitest.Refusal(connect.CodeFailedPrecondition, "state.conflict")
	}
	t.AcknowledgeTime = timestamppb.New(time.Unix(1_800_000_000, 0))
	return t, nil
}

func (s *scriptTransfers) DeleteTransfer(_ context.Context, r *pb.DeleteTransferRequest) (*pb.DeleteTransferResponse, error) {
	if _, ok := s.ByID[r.GetId()]; !ok {
		return nil, apitest.Refusal(connect.CodeNotFound, "transfer.not_found")
	}
	delete(s.ByID, r.GetId())
	s.order = slices.DeleteFunc(s.order, func(id string) bool { return id == r.GetId() })
	return &pb.DeleteTransferResponse{}, nil
}

func (s *scriptTransfers) ExplainTransfer(_ context.Context, r *pb.ExplainTransferRequest) (*pb.ExplainTransferResponse, error) {
	return &pb.ExplainTransferResponse{Transfer: s.ByID[r.GetId()], Reasons: []string{"You paused it."}}, nil
}

// WatchTransfers returns only when all named transfers have ended.
func (s *scriptTransfers) WatchTransfers(ctx context.Context, r *pb.WatchTransfersRequest, out godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	wait := false
	for _, id := range r.GetIds() {
		t := s.ByID[id]
		if t == nil {
			return apitest.Refusal(connect.CodeNotFound, "transfer.not_found")
		}
		wait = wait || t.GetStatus() == pb.Transfer_PAUSED
		if err := out.Send(&pb.WatchTransfersResponse{Transfer: t}); err != nil {
			return err
		}
	}
	if wait {
		<-ctx.Done()
	}
	return nil
}
