package actors

import (
	"context"
	"errors"

	"godwit/actors/internal/message"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

func wireResult(r *message.Result, sealer record.Sealer) *clusterpb.Result {
	out := &clusterpb.Result{Created: r.Created, Reasons: r.Reasons, Holder: r.Holder}
	if r.Err != nil {
		out.Error = record.EncodeError(r.Err)
		out.Elsewhere = errors.Is(r.Err, record.ErrNotHere)
		return out
	}
	out.Snapshot = record.EncodeSnapshot(r.Snapshot, sealer, true)
	return out
}

func resultFrom(w *clusterpb.Result, sealer record.Sealer) *message.Result {
	out := &message.Result{Created: w.GetCreated(), Reasons: w.GetReasons(), Holder: w.GetHolder()}
	switch err := record.DecodeError(w.GetError()); {
	case err == nil:
		out.Snapshot = record.DecodeSnapshot(w.GetSnapshot(), sealer)
	case w.GetElsewhere():
		err.Err = record.ErrNotHere
		out.Err = err
	default:
		out.Err = err
	}
	return out
}

func (rt *router) serveEntity(ctx context.Context, c *clusterpb.EntityCall) (*clusterpb.EntityResult, error) {
	at := record.Address{Kind: record.Kind(c.GetKind()), ID: c.GetId()}
	switch at.Kind {
	case record.KindCompletion, record.KindGroup, record.KindTask, record.KindSync, record.KindBatch, record.KindWarm:
	default:
		return nil, errors.New("this version does not know entities of the kind " + c.GetKind())
	}
	res := rt.local(ctx, &message.EntityRequest{At: at, Op: c.GetOp(), Body: c.GetBody()})
	out := &clusterpb.EntityResult{Body: res.Body, Holder: res.Holder}
	if res.Err != nil {
		out.Error, out.Elsewhere = record.EncodeError(res.Err), errors.Is(res.Err, record.ErrNotHere)
	}
	return out, nil
}

func entityResult(w *clusterpb.EntityResult) *message.Result {
	out := &message.Result{Body: w.GetBody(), Holder: w.GetHolder(), Err: record.DecodeError(w.GetError())}
	if out.Err != nil && w.GetElsewhere() {
		out.Err.Err = record.ErrNotHere
	}
	return out
}
