package completionactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/transfer/completion"
)

// checkRollbacks finds out whether the state store lost writes while the group was open. It reads the store, because
// another node may have detected the rollback. Queued responses wait for the read, so that they include the outcome.
func (a *aggregator) checkRollbacks(ctx actor.Context) {
	rollbacks := a.cfg.Records.Rollbacks
	created := a.state.Created
	enabled := a.state.Enabled
	a.Await(ctx, func(ctx context.Context) any {
		_ = retryTransient(ctx, func() error { return rollbacks.Refresh(ctx) }) // otherwise use the last read
		return &completion.RollbacksChecked{LostWrites: rollbacks.LostWriteBetween(created, enabled)}
	})
}
