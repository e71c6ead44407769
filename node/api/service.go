package api

import (
	"context"
	"errors"

	"connectrpc.com/connect/v2"

	"godwit/actors/record"
	"godwit/node/api/apigate"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// service implements the services of the API. The methods are documented in protos/godwit/v1. A service is used by many
// goroutines and holds no state except for the number of watchers.
type service struct {
	Config
	pages    pageTokens
	secrets  webhookSecrets
	names    translate.Names
	watchers apigate.Watchers
}

var _ godwitv1connect.TransferServiceHandler = (*service)(nil)

// requestHeader returns the header of the call that ctx belongs to. Outside a call it is nil, which reads as empty.
func requestHeader(ctx context.Context) *connect.Header {
	if call, ok := connect.CallInfoForServerContext(ctx); ok {
		return call.RequestHeader()
	}
	return nil
}

// answer converts the result of an engine call to the result of an API call.
func answer(view *record.View, err error) (*pb.Transfer, error) {
	if err != nil {
		return nil, err
	}
	return translate.ToMessage(view), nil
}

// inRequest uses rename to replace the field name in an engine's error with its path in the request.
func inRequest(err error, rename func(*errcode.Error) *errcode.Error) error {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return rename(e)
	}
	return err
}

// transferField rewrites an error's field name to its path in a request that has a transfer.
func transferField(e *errcode.Error) *errcode.Error { return translate.WithField(e, "transfer.") }

func (s *service) GetTransfer(ctx context.Context, req *pb.GetTransferRequest) (*pb.Transfer, error) {
	id, e := transferID(ctx, req.GetId())
	if e != nil {
		return nil, e
	}
	return answer(s.Engine.Get(ctx, id))
}

func (s *service) ExplainTransfer(ctx context.Context, req *pb.ExplainTransferRequest) (*pb.ExplainTransferResponse, error) {
	id, e := transferID(ctx, req.GetId())
	if e != nil {
		return nil, e
	}
	view, reasons, err := s.Engine.Explain(ctx, id)
	if err != nil {
		return nil, err
	}
	return &pb.ExplainTransferResponse{
		Transfer: translate.ToMessage(view),
		Reasons:  plainTexts(ctx, reasons),
	}, nil
}

// command implements all calls that apply an event to one transfer.
func (s *service) command(ctx context.Context, id string, ev transfer.Event, etag string) (*pb.Transfer, error) {
	id, e := transferID(ctx, id)
	if e != nil {
		return nil, e
	}
	return answer(s.Engine.Command(ctx, id, ev, etag))
}

func (s *service) GetSummary(ctx context.Context, _ *pb.GetSummaryRequest) (*pb.Summary, error) {
	found, err := s.Engine.Summary(ctx)
	if err != nil {
		return nil, err
	}
	out := &pb.Summary{
		Transfers:      map[string]int32{},
		AttentionCodes: map[string]int32{},
		DownloadRate:   found.Received,
		UploadRate:     found.Sent,
		Rates:          found.Rates,
		RateHistory:    translate.ToRateHistory(found.History),
		Incomplete:     !found.Complete,
	}
	for n, status := range pb.Transfer_Status_name {
		if n != int32(pb.Transfer_STATUS_UNSPECIFIED) {
			out.Transfers[status] = int32(found.Transfers[status])
		}
	}
	for code, n := range found.Attention {
		out.AttentionCodes[code] = int32(n)
		out.NeedsAttention += int32(n)
	}
	return out, nil
}
