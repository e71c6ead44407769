package router

import (
	"context"
	"errors"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// This file serves requests that other nodes routed here. They are never forwarded again.

// ServeCreate handles another node's request to create a transfer.
func (rt *Router) ServeCreate(ctx context.Context, c *clusterpb.CreateCall) (*clusterpb.Result, error) {
	state, err := record.DecodeNew(c.GetTransfer(), rt.cfg.Records.Sealer)
	if err != nil {
		return nil, err
	}
	return rt.serve(ctx, &message.Create{ID: state.Spec.ID, View: record.View{State: state}, Replace: c.GetReplace()}), nil
}

// ServeCommand handles another node's request to apply a command.
func (rt *Router) ServeCommand(ctx context.Context, c *clusterpb.CommandCall) (*clusterpb.Result, error) {
	ev, err := record.DecodeCommand(c, rt.cfg.Records.Sealer)
	if err != nil {
		return nil, err
	}
	return rt.serve(ctx, &message.Command{ID: c.GetId(), ETag: c.GetEtag(), Event: ev}), nil
}

// ServeGet handles another node's request to read a transfer.
func (rt *Router) ServeGet(ctx context.Context, c *clusterpb.GetCall) (*clusterpb.Result, error) {
	return rt.serve(ctx, &message.Get{ID: c.GetId(), Attached: c.GetAttached()}), nil
}

// ServeExplain handles another node's request to explain a transfer.
func (rt *Router) ServeExplain(ctx context.Context, c *clusterpb.ExplainCall, here Explainer) (*clusterpb.Result, error) {
	return wireResult(here(ctx, c.GetId()), rt.cfg.Records.Sealer), nil
}

// ServePermit handles another node's request to grant or revoke a transfer's group permit.
func (rt *Router) ServePermit(ctx context.Context, c *clusterpb.TurnCall) (*clusterpb.Result, error) {
	return rt.serve(ctx, &message.PermitRequest{ID: c.GetId(), Group: c.GetGroup(), Granted: c.GetGranted()}), nil
}

// ServeEntity delivers another node's request to a local entity.
func (rt *Router) ServeEntity(ctx context.Context, c *clusterpb.EntityCall) (*clusterpb.EntityResult, error) {
	at := record.Address{Kind: record.Kind(c.GetKind()), ID: c.GetId()}
	switch at.Kind {
	case record.KindCompletion, record.KindGroup, record.KindTask, record.KindSync, record.KindBatch, record.KindWarm:
	default:
		return nil, errors.New("this version does not support entity kind " + c.GetKind())
	}
	res := rt.Local(ctx, &message.EntityRequest{At: at, Op: c.GetOp(), Body: c.GetBody(), Listed: c.GetListed()})
	out := &clusterpb.EntityResult{Body: res.Body, Holder: res.Holder}
	if res.Err != nil {
		out.Error = record.EncodeError(res.Err)
		out.Elsewhere = errors.Is(res.Err, record.ErrNotHere)
	}
	return out, nil
}

func (rt *Router) serve(ctx context.Context, msg message.ForTransfer) *clusterpb.Result {
	return wireResult(rt.Local(ctx, msg), rt.cfg.Records.Sealer)
}
