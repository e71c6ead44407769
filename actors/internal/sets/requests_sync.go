package sets

import (
	"context"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// AskSync sends a request to a sync and returns its state.
func (s *Requests) AskSync(ctx context.Context, name, op string, call *recordpb.SyncCall) (*syncs.State, error) {
	res := &recordpb.Sync{}
	if err := Ask(ctx, s.cluster, record.Address{Kind: record.KindSync, ID: name}, op, call, res); err != nil || res.GetId() == "" {
		return nil, err
	}
	state, err := record.DecodeSync(res, s.sealer)
	if err != nil {
		return nil, record.Quarantined(name, err)
	}
	return state, nil
}

// ListSyncs returns the first syncs after a name, and reports whether there are more. It reads each
// sync with get.
func (s *Requests) ListSyncs(ctx context.Context, after string, limit int, get func(context.Context, string) (*syncs.State, error)) ([]*syncs.State, bool, error) {
	return pageOf(ctx, s, record.KindSync, after, limit, errcode.SyncNotFound, get)
}
