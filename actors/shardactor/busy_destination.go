package shardactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

type (
	// askWriter asks a shard whether one of its transfers is still writing to a destination. It is sent on behalf of a
	// request for another transfer, which is rejected if the destination is still in use.
	askWriter struct {
		Writer, Destination, Op string
		Request                 message.ForTransfer
	}
	// writerGone reports that the transfer is not writing to the destination anymore. It arrives after all of the
	// shard's earlier messages.
	writerGone struct{ askWriter }
)

// isRetry reports whether a request retries a transfer.
func isRetry(msg any) bool {
	command, ok := msg.(*message.Command)
	if !ok {
		return false
	}
	_, ok = command.Event.(transfer.Retry)
	return ok
}

// onWriterAsked responds to askWriter for a transfer of this shard.
func (s *shard) onWriterAsked(ctx actor.Context, msg *askWriter) {
	if t := s.transfers[msg.Writer]; t != nil && (t.retried || !t.entry.Terminal()) && t.entry.Destination == msg.Destination {
		ctx.Respond(&message.Result{Err: destBusy(msg.Op, msg.Request.TransferID(), msg.Writer)})
		return
	}
	ctx.RequestWithCustomSender(s.cfg.Registry, &writerGone{*msg}, ctx.Sender())
}

// destBusy returns the error for a busy destination. The error names the writer only within the
// writer's namespace.
func destBusy(op, id, writer string) *errcode.Error {
	who := "another transfer"
	if namespace.Of(writer) == namespace.Of(id) {
		who = "transfer " + writer
	}
	return &errcode.Error{
		Code:    errcode.DestBusy,
		Op:      op,
		Subject: id,
		Field:   "destination.url",
		Message: who + " is writing to this destination",
	}
}
