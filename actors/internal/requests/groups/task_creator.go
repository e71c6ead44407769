package groups

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/transfer/task"
)

// TaskCreator creates tasks for actors that then record that the tasks exist.
type TaskCreator struct {
	Config  *entity.Config
	Cluster entity.Requester
}

// Create is [CreateTask], and also ensures that no later write of the calling actor outlives the task.
//
// A rollback of the state store loses the last writes, but a write that follows it may succeed. So the actor
// writes its own record, and the task is then read back. An earlier rollback shows in that read. A later one
// cannot lose the task without the actor's write, on which all its next writes are conditional.
func (c TaskCreator) Create(ctx context.Context, state *task.State, flush owner.Flush) error {
	records := c.Config.Records
	for {
		if err := CreateTask(ctx, c.Cluster, records.Sealer, state); err != nil || !c.Config.MayRollBack {
			return err
		}
		if err := flush(ctx); err != nil {
			return err
		}
		stored, failure := records.ReadEntity(ctx, record.Address{Kind: record.KindTask, ID: state.ID})
		if failure != nil {
			return failure
		}
		if stored.Version != "" {
			return nil
		}
		if err := retry.Sleep(ctx, entity.RetryInterval); err != nil {
			return err
		}
	}
}
