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

// Deleting a transfer's record.

type (
	// recordRemoved reports that the record is deleted, or that another owner has written it.
	recordRemoved struct{ fenced bool }
	// Purged reports that the record is deleted.
	Purged struct{ ID string }
)

// removeRecord deletes the record, as the last effect of a transfer.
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

// onRemoved responds to the requests to delete the transfer. Later requests do not find it.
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

// returnCreation gives a request to create the transfer back to the shard if the record has been
// deleted since the shard passed the request on. It reports whether it did.
func (t *transferActor) returnCreation(ctx actor.Context, request any) bool {
	if _, creates := request.(*message.Create); !creates || !t.removal.recordDeleted {
		return false
	}
	ctx.RequestWithCustomSender(t.args.Reports, request, ctx.Sender())
	return true
}

// refusePurgers refuses the requests to delete the transfer.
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
