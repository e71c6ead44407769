package shardactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

type (
	// askWriter asks a shard whether its transfer Writer is still writing to Destination. It is sent when Request needs
	// that destination for another transfer. If the destination is still in use, the request is rejected.
	askWriter struct {
		Writer, Destination, Op string
		Request                 message.ForTransfer
	}
	// writerGone is the response to askWriter if the destination is no longer in use. It arrives after all of the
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
