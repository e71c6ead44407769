package syncactor

import (
	"context"

	"godwit/actors/internal/entity"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/syncs"
)

// Ask sends a request to a sync and returns its state.
func Ask(ctx context.Context, through entity.Requester, sealer record.Sealer, name, op string, call *recordpb.SyncCall) (*syncs.State, error) {
	res := &recordpb.Sync{}
	if err := entity.Ask(ctx, through, record.Address{Kind: record.KindSync, ID: name}, op, call, res); err != nil || res.GetId() == "" {
		return nil, err
	}
	state, err := record.DecodeSync(res, sealer)
	if err != nil {
		return nil, record.Quarantined(name, err)
	}
	return state, nil
}
