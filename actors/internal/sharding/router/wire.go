package router

import (
	"context"
	"errors"
	"fmt"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// remote sends a request to another node.
func (rt *Router) remote(ctx context.Context, to placement.Member, msg message.ForTransfer) *message.Result {
	var res clusterpb.Result
	var err error
	if isRead(msg) {
		var cancel context.CancelFunc
		// Use a short timeout, because a read can fall back to the transfer's stored record.
		ctx, cancel = context.WithTimeout(ctx, recordFallbackDelay)
		defer cancel()
	}
	switch msg := msg.(type) {
	case *message.Create:
		call := &clusterpb.CreateCall{Replace: msg.Replace}
		if call.Transfer, err = record.EncodeNew(&msg.State, rt.cfg.Records.Sealer); err == nil {
			err = rt.Call(ctx, to, KindCreate, call, &res)
		}
	case *message.Command:
		var call *clusterpb.CommandCall
		if call, err = record.EncodeCommand(msg.ID, msg.ETag, msg.Event, rt.cfg.Records.Sealer); err == nil {
			err = rt.Call(ctx, to, KindCommand, call, &res)
		}
	case *message.Get:
		err = rt.Call(ctx, to, KindGet, &clusterpb.GetCall{Id: msg.ID, Attached: msg.Attached}, &res)
	case *explainRequest:
		err = rt.Call(ctx, to, KindExplain, &clusterpb.ExplainCall{Id: msg.id}, &res)
	case *message.PermitRequest:
		err = rt.Call(ctx, to, KindPermit, &clusterpb.TurnCall{Id: msg.ID, Group: msg.Group, Granted: msg.Granted}, &res)
	case *message.EntityRequest:
		var res clusterpb.EntityResult
		call := &clusterpb.EntityCall{Kind: string(msg.At.Kind), Id: msg.At.ID, Op: msg.Op, Body: msg.Body, Listed: msg.Listed}
		if msg.FullBody != nil {
			if call.Body, err = msg.FullBody(); err != nil {
				return &message.Result{Err: backend.AsError(err)}
			}
		}
		ctx, cancel := context.WithTimeout(ctx, timeoutFor(msg, rt.cfg.CallTimeout))
		defer cancel()
		if err = rt.call(ctx, to, KindEntity, call, &res); err == nil {
			return &message.Result{Body: res.GetBody(), Holder: res.GetHolder(), Err: errorFrom(res.GetError(), res.GetElsewhere())}
		}
	default:
		err = fmt.Errorf("%T cannot be sent to another node", msg)
	}
	if err != nil {
		return &message.Result{Err: peerError(msg.TransferID(), to.Name, err)}
	}
	return resultFrom(&res, rt.cfg.Records.Sealer)
}

// peerError converts an error from a remote call to an *errcode.Error.
func peerError(id, node string, err error) *errcode.Error {
	e := &errcode.Error{
		Code:    errcode.ShuttingDown,
		Op:      "reach transfer",
		Subject: id,
		Err:     errors.Join(record.ErrOutcomeUnknown, err),
	}
	if errors.Is(err, ErrNotCarriedOut) {
		e.Err = errors.Join(record.ErrNotHere, err)
		e.Message = "owner node " + node + " is not responding; try again in a moment"
		return e
	}
	e.Message = "owner node " + node + " did not respond; check the current state to see whether the request took effect"
	return e
}

func wireResult(r *message.Result, sealer record.Sealer) *clusterpb.Result {
	out := &clusterpb.Result{Created: r.Created, Reasons: r.Reasons, Holder: r.Holder}
	if r.Err != nil {
		out.Error = record.EncodeError(r.Err)
		out.Elsewhere = errors.Is(r.Err, record.ErrNotHere)
		return out
	}
	out.Snapshot = record.EncodeView(r.View, sealer, true)
	return out
}

func resultFrom(w *clusterpb.Result, sealer record.Sealer) *message.Result {
	out := &message.Result{Created: w.GetCreated(), Reasons: w.GetReasons(), Holder: w.GetHolder(), Err: errorFrom(w.GetError(), w.GetElsewhere())}
	if out.Err == nil {
		out.View = record.DecodeView(w.GetSnapshot(), sealer)
	}
	return out
}

// errorFrom decodes another node's error, which may be nil. elsewhere is set if that node does not own the record.
func errorFrom(w *recordpb.Error, elsewhere bool) *errcode.Error {
	err := record.DecodeError(w)
	if err != nil && elsewhere {
		err.Err = record.ErrNotHere
	}
	return err
}
