package transferactor

import (
	"context"
	"errors"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// This file deletes a transfer's record.

type (
	// recordRemoved reports that the record was deleted or, if fenced is set, that another owner wrote it.
	recordRemoved struct{ fenced bool }
	// Purged reports that the record was deleted.
	Purged struct{ ID string }
)

// removeRecord deletes the record. It is a transfer's last effect.
func (t *transferActor) removeRecord(ctx actor.Context) {
	key := t.stored.rec.Key
	version := t.stored.rec.Version
	remove := t.spoolRemover()
	t.Await(ctx, func(c context.Context) any {
		err := t.removeSpooled(c, remove)
		if err == nil {
			err = t.cfg.Records.Delete(c, key, version)
		}
		fenced := errors.Is(err, record.ErrFenced)
		if err != nil && !fenced {
			return nil // the actor is being stopped
		}
		return &recordRemoved{fenced}
	})
}

// onRemoved responds to the pending delete requests. Later requests get "not found".
func (t *transferActor) onRemoved(ctx actor.Context, msg *recordRemoved) {
	if msg.fenced {
		t.fenced(ctx)
		return
	}
	t.cfg.Logger.Info("transfer deleted", slog.String("transfer", t.ID))
	ctx.Send(t.args.Reports, &Purged{ID: t.ID})
	for _, pid := range t.removal.purgers {
		ctx.Send(t.args.Reports, &message.Answer{To: pid, Result: &message.Result{View: t.view()}})
	}
	t.removal.purgers = nil
	t.removal.recordDeleted = true
	t.Close(ctx, record.NotFound(t.ID))
}

// returnCreation handles a create request that arrives after the transfer's record was deleted. It sends the request
// back to the shard, which can create a new transfer with the same ID, and returns true. It returns false in all other
// cases.
func (t *transferActor) returnCreation(ctx actor.Context, request any) bool {
	if _, creates := request.(*message.Create); !creates || !t.removal.recordDeleted {
		return false
	}
	ctx.RequestWithCustomSender(t.args.Reports, request, ctx.Sender())
	return true
}

// refusePurgers fails the pending delete requests with err.
func (t *transferActor) refusePurgers(ctx actor.Context, err *errcode.Error) {
	for _, pid := range t.removal.purgers {
		owner.Refuse(ctx, pid, err)
	}
	t.removal.purgers = nil
}

// answerWhenGone delays the response to a Purge until the record is deleted. It returns false for
// other commands.
func (t *transferActor) answerWhenGone(ev transfer.Event, sender *actor.PID) bool {
	if _, ok := ev.(transfer.Purge); !ok {
		return false
	}
	if sender != nil {
		t.removal.purgers = append(t.removal.purgers, sender)
	}
	return true
}
