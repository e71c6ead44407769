package client_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend/webtest"
)

// fakeServer is a server whose methods each test defines. The fields are set before it starts;
// calls counts the requests.
type fakeServer struct {
	godwitv1connect.UnimplementedTransferServiceHandler
	godwitv1connect.UnimplementedClusterServiceHandler
	transfers map[string]*pb.Transfer
	create    func(*pb.CreateTransferRequest) (*pb.Transfer, error)
	list      func(*pb.ListTransfersRequest) (*pb.ListTransfersResponse, error)
	retry     func(id string) (*pb.Transfer, error)
	// acknowledge also handles updates.
	acknowledge func(id string) (*pb.Transfer, error)
	remove      func(id string) error
	// skips counts the watch requests that allow the server to omit queued transfers.
	skips  atomic.Int64
	watch  func(ctx context.Context, ids []string, send func(*pb.Transfer)) error
	read   func(ctx context.Context, offset int64, send func([]byte)) error
	spool  func(content []byte) (*pb.SpoolSourceResponse, error)
	nodes  []*pb.Node
	drain  func(ctx context.Context, name string) (*pb.Node, error)
	cordon func(name string, cordoned bool) (*pb.Node, error)

	mu    sync.Mutex
	calls map[string]int
}

func (f *fakeServer) count(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.calls == nil {
		f.calls = map[string]int{}
	}
	f.calls[name]++
}

func (f *fakeServer) callCount(name string) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.calls[name]
}

func (f *fakeServer) GetTransfer(_ context.Context, r *pb.GetTransferRequest) (*pb.Transfer, error) {
	f.count("get")
	if t := f.transfers[r.GetId()]; t != nil {
		return t, nil
	}
	return nil, refusal(connect.CodeNotFound, "transfer.not_found", "there is no transfer "+r.GetId(), false)
}

func (f *fakeServer) CreateTransfer(_ context.Context, r *pb.CreateTransferRequest) (*pb.Transfer, error) {
	f.count("create")
	return f.create(r)
}

func (f *fakeServer) CreateTransfers(_ context.Context, r *pb.CreateTransfersRequest) (*pb.CreateTransfersResponse, error) {
	f.count("create many")
	out := &pb.CreateTransfersResponse{}
	for _, t := range r.GetTransfers() {
		out.Results = append(out.Results, &pb.CreateTransferResult{Transfer: t})
	}
	return out, nil
}

func (f *fakeServer) ListTransfers(_ context.Context, r *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
	f.count("list")
	return f.list(r)
}

func (f *fakeServer) RetryTransfer(_ context.Context, r *pb.RetryTransferRequest) (*pb.Transfer, error) {
	f.count("retry")
	return f.retry(r.GetId())
}

func (f *fakeServer) AcknowledgeTransfer(_ context.Context, r *pb.AcknowledgeTransferRequest) (*pb.Transfer, error) {
	f.count("acknowledge")
	return f.acknowledge(r.GetId())
}

func (f *fakeServer) DeleteTransfer(_ context.Context, r *pb.DeleteTransferRequest) (*pb.DeleteTransferResponse, error) {
	f.count("delete")
	return &pb.DeleteTransferResponse{}, f.remove(r.GetId())
}

func (f *fakeServer) UpdateTransfer(_ context.Context, r *pb.UpdateTransferRequest) (*pb.Transfer, error) {
	f.count("update")
	return f.acknowledge(r.GetId())
}

func (f *fakeServer) WatchTransfers(ctx context.Context, r *pb.WatchTransfersRequest, s godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	f.count("watch")
	if r.GetSkipQueued() {
		f.skips.Add(1)
	}
	return f.watch(ctx, r.GetIds(), func(t *pb.Transfer) { _ = s.Send(&pb.WatchTransfersResponse{Transfer: t}) })
}

func (f *fakeServer) ReadTransfer(ctx context.Context, r *pb.ReadTransferRequest, s godwitv1connect.TransferServiceReadTransferServerStream) error {
	f.count("read")
	return f.read(ctx, r.GetOffset(), func(b []byte) { _ = s.Send(&pb.ReadTransferResponse{Data: b}) })
}

func (f *fakeServer) SpoolSource(_ context.Context, s godwitv1connect.TransferServiceSpoolSourceServerStream) (*pb.SpoolSourceResponse, error) {
	f.count("spool")
	var content []byte
	for req, err := range rpctest.Messages(s) {
		if err != nil {
			f.count("spool cut")
			return nil, err
		}
		content = append(content, req.GetData()...)
	}
	return f.spool(content)
}

func (f *fakeServer) ListNodes(context.Context, *pb.ListNodesRequest) (*pb.ListNodesResponse, error) {
	f.count("nodes")
	return &pb.ListNodesResponse{Nodes: f.nodes}, nil
}

func (f *fakeServer) GetNode(_ context.Context, r *pb.GetNodeRequest) (*pb.Node, error) {
	f.count("node")
	for _, n := range f.nodes {
		if n.GetName() == r.GetName() {
			return n, nil
		}
	}
	return nil, refusal(connect.CodeNotFound, "node.not_found", "there is no node "+r.GetName(), false)
}

func (f *fakeServer) DrainNode(ctx context.Context, r *pb.DrainNodeRequest) (*pb.Node, error) {
	f.count("drain")
	return f.drain(ctx, r.GetName())
}

func (f *fakeServer) CordonNode(_ context.Context, r *pb.CordonNodeRequest) (*pb.Node, error) {
	f.count("cordon")
	return f.cordon(r.GetName(), true)
}

func (f *fakeServer) UncordonNode(_ context.Context, r *pb.UncordonNodeRequest) (*pb.Node, error) {
	f.count("uncordon")
	return f.cordon(r.GetName(), false)
}

// refusal returns an error in the form that a server uses.
func refusal(c connect.Code, code, message string, retryable bool) error {
	e := connect.NewError(c, message)
	d, err := connectproto.NewErrorDetail(&pb.Error{Code: code, Message: message, Field: "f", Retryable: retryable})
	if err != nil {
		panic(err)
	}
	e = e.WithDetail(d)
	return e
}

// abortConnection breaks the connection instead of ending the response.
func abortConnection() error { panic(http.ErrAbortHandler) }

func serve(t *testing.T, f *fakeServer) string {
	t.Helper()
	s := httptest.NewServer(rpctest.Handler(f))
	t.Cleanup(s.Close)
	return s.URL
}

// unusedURL is the URL of an address that no server listens on.
func unusedURL(t *testing.T) string {
	t.Helper()
	return "http://" + webtest.FreeAddress()
}

func connectTo(t *testing.T, servers ...string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Servers: servers, MinBackoff: time.Millisecond, MaxBackoff: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func transferIn(id string, s pb.Transfer_Status, done int64) *pb.Transfer {
	return &pb.Transfer{Id: id, Status: s, Progress: &pb.Progress{BytesDone: done}}
}
