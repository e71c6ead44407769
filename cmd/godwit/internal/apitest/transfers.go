// Package apitest provides a fake transfer API for tests.
package apitest

import (
	"context"
	"maps"
	"slices"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// Transfers is an in-memory fake of the transfer service. It stores transfers but does not run them. To decide whether
// a request matches an existing transfer with the same ID, it compares only their methods. It is not safe for
// concurrent use.
type Transfers struct {
	godwitv1connect.UnimplementedTransferServiceHandler
	ByID map[string]*pb.Transfer
	// Log records the calls that modify transfers. Lists is the number of list requests received.
	Log   []string
	Lists int
	// Busy is the id of a transfer whose destination is being written by another transfer.
	Busy string
}

// Refusal returns the error that a server would return when rejecting a call.
func Refusal(code connect.Code, name string) error {
	e := connect.NewError(code, name)
	d, err := connectproto.NewErrorDetail(&pb.Error{Code: name, Message: name})
	if err != nil {
		panic(err)
	}
	e = e.WithDetail(d)
	return e
}

// CreateTransfer creates a transfer, or replaces a transfer that is not running.
func (s *Transfers) CreateTransfer(_ context.Context, r *pb.CreateTransferRequest) (*pb.Transfer, error) {
	want := r.GetTransfer()
	old := s.ByID[want.GetId()]
	switch {
	case want.GetId() == s.Busy:
		return nil, Refusal(connect.CodeAlreadyExists, "dest.busy")
	case old == nil:
		s.Log = append(s.Log, "create "+want.GetId())
		want.Status = pb.Transfer_QUEUED
		s.ByID[want.GetId()] = want
		return want, nil
	case old.GetMethod() == want.GetMethod():
	case !r.GetReplace():
		return nil, Refusal(connect.CodeAlreadyExists, "id.conflict")
	case old.GetStatus() == pb.Transfer_RUNNING:
		return nil, Refusal(connect.CodeFailedPrecondition, "state.conflict")
	default:
		s.Log = append(s.Log, "replace "+want.GetId())
		old.Method = want.GetMethod()
	}
	return old, nil
}

// ListTransfers lists all transfers, regardless of the request.
func (s *Transfers) ListTransfers(_ context.Context, r *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
	s.Lists++
	list := &pb.ListTransfersResponse{}
	for _, id := range slices.Sorted(maps.Keys(s.ByID)) {
		list.Transfers = append(list.Transfers, s.ByID[id])
	}
	if r.GetNewestFirst() {
		slices.Reverse(list.Transfers)
	}
	return list, nil
}

// WatchTransfers sends the state of the first requested transfer. If the transfer has a "next" label, WatchTransfers
// then sets its status to the label's value and sends it again.
func (s *Transfers) WatchTransfers(_ context.Context, r *pb.WatchTransfersRequest, out godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	t := s.ByID[r.GetIds()[0]]
	next := t.GetLabels()["next"]
	if err := out.Send(&pb.WatchTransfersResponse{Transfer: t}); err != nil || next == "" {
		return err
	}
	t.Status = pb.Transfer_Status(pb.Transfer_Status_value[next])
	return out.Send(&pb.WatchTransfersResponse{Transfer: t})
}

// GetTransfer returns the transfer, which must exist.
func (s *Transfers) GetTransfer(_ context.Context, r *pb.GetTransferRequest) (*pb.Transfer, error) {
	return s.ByID[r.GetId()], nil
}

func (s *Transfers) set(verb, id string, status pb.Transfer_Status) (*pb.Transfer, error) {
	s.Log = append(s.Log, verb+" "+id)
	s.ByID[id].Status = status
	return s.ByID[id], nil
}

// ResumeTransfer queues the transfer.
func (s *Transfers) ResumeTransfer(_ context.Context, r *pb.ResumeTransferRequest) (*pb.Transfer, error) {
	return s.set("resume", r.GetId(), pb.Transfer_QUEUED)
}

// PauseTransfer pauses the transfer.
func (s *Transfers) PauseTransfer(_ context.Context, r *pb.PauseTransferRequest) (*pb.Transfer, error) {
	return s.set("pause", r.GetId(), pb.Transfer_PAUSED)
}

// RetryTransfer queues the transfer.
func (s *Transfers) RetryTransfer(_ context.Context, r *pb.RetryTransferRequest) (*pb.Transfer, error) {
	return s.set("retry", r.GetId(), pb.Transfer_QUEUED)
}

// CancelTransfer only logs the call.
func (s *Transfers) CancelTransfer(_ context.Context, r *pb.CancelTransferRequest) (*pb.Transfer, error) {
	return s.set("cancel", r.GetId(), s.ByID[r.GetId()].GetStatus())
}

// ReadTransfer returns a result of 10 bytes for transfers with the label "result".
func (s *Transfers) ReadTransfer(_ context.Context, r *pb.ReadTransferRequest, out godwitv1connect.TransferServiceReadTransferServerStream) error {
	if s.ByID[r.GetId()].GetLabels()["result"] == "" {
		return Refusal(connect.CodeNotFound, "result.not_ready")
	}
	return out.Send(&pb.ReadTransferResponse{Data: []byte("0123456789")[r.GetOffset():]})
}
