package api

import (
	"context"

	"connectrpc.com/connect"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
)

func (s *service) GetSummary(ctx context.Context, _ *connect.Request[pb.GetSummaryRequest]) (*connect.Response[pb.Summary], error) {
	found, err := s.engine.Summary(ctx)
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
	return connect.NewResponse(out), nil
}
