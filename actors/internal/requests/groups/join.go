package groups

import (
	"context"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// overloadedDelay is the delay before retrying a request to a group that is loading its members.
const overloadedDelay = 400 * time.Millisecond

// Join adds a transfer to a completion group.
func Join(ctx context.Context, through entity.Requester, completion, id string) *errcode.Error {
	to := record.Address{Kind: record.KindCompletion, ID: completion}
	call := &clusterpb.MemberCall{Id: id}
	for {
		err := entity.Ask(ctx, through, to, message.OpJoin, call, nil)
		if err == nil {
			return nil
		}
		if backend.AsError(err).Code != errcode.Overloaded || retry.Sleep(ctx, overloadedDelay) != nil {
			return backend.AsError(err)
		}
	}
}

// CreateTask creates a task, if there is none with its id. It fails only when ctx ends or the task
// is refused.
func CreateTask(ctx context.Context, through entity.Requester, sealer record.Sealer, state *task.State) error {
	body := &recordpb.Task{}
	if err := record.EncodeTask(body, state, sealer); err != nil {
		return err
	}
	for {
		err := entity.Ask(ctx, through, record.Address{Kind: record.KindTask, ID: state.ID}, message.OpCreate, body, nil)
		if err == nil || backend.AsError(err).Code.Class() != errcode.Transient {
			return err
		}
		if err := retry.Sleep(ctx, entity.RetryInterval); err != nil {
			return err
		}
	}
}
