package completionactor

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/requests/groups"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/completion"
)

// parallelAdoptions is the number of members moved concurrently. Each move reads and writes the member's record.
const parallelAdoptions = 64

// adopt is used when this group was created to retry another one. It moves the given members from that group into this
// one. Members that already completed move last, so that they do not delay those that must be retried.
func (a *aggregator) adopt(ctx actor.Context, ids []string) {
	if a.adopting {
		return
	}
	a.adopting = true
	inherited := a.state.Inherited
	parent := a.state.Spec.Parent
	report := a.Reporter(ctx)
	a.Go(ctx, func(c context.Context) any {
		for _, completed := range []bool{false, true} {
			panics.ForEach(c, parallelAdoptions, ids, func(_ int, id string) {
				if inherited[id] == completed {
					a.adoptMember(c, parent, id, report)
				}
			})
		}
		return &adoptionEnded{}
	})
}

// adoptMember moves one member into this group and reports the result to the actor. A transfer that cannot be moved
// still becomes a member, and the next member check determines its state.
func (a *aggregator) adoptMember(ctx context.Context, parent, id string, report func(any)) {
	var phase transfer.Phase
	err := retryTransient(ctx, func() error {
		t, err := groups.SetGroup(ctx, a.cfg.Cluster, a.At.ID, id)
		if t != nil {
			phase = t.Phase
		}
		return err
	})
	if phase == transfer.PhaseFailed {
		_ = a.cfg.command(ctx, id, transfer.Retry{}) // a user may have retried it meanwhile
	}
	if phase != transfer.PhaseCompleted { // a user may have removed it after it completed
		err = cmp.Or(retryTransient(ctx, func() error { return a.cfg.Records.CopyRemovedMember(ctx, parent, a.At.ID, id) }), err)
	}
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		a.cfg.Logger.WarnContext(ctx, "failed to add transfer to completion group", slog.String("completion_group", a.At.ID), slog.String("transfer", id), slog.Any("error", err))
	}
	report(&completionEvent{completion.Adopted{ID: id}})
	if phase == transfer.PhaseCompleted {
		report(&completionEvent{completion.Ended{ID: id, Phase: phase}})
	}
}
