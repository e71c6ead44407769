package groups

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// overloadedDelay is the delay before retrying a request to a group that is loading its members.
const overloadedDelay = 400 * time.Millisecond

// Join adds a transfer to a completion group.
func Join(ctx context.Context, through entity.Requester, completion, id string) *errcode.Error {
	return askLoaded(ctx, through, completion, message.OpJoin, id, nil)
}

// ResumeJoin is like Join, but for a transfer whose creation may have been interrupted. A transfer that is older than
// the group does not join it, because it was meant for an earlier group with the same ID.
func ResumeJoin(ctx context.Context, through entity.Requester, completion, id string, created time.Time) *errcode.Error {
	switch g, err := lookUp(ctx, through, completion, id); {
	case err != nil:
		return backend.AsError(err)
	case g.HasMember(id), created.Before(g.Created):
		return nil
	}
	return Join(ctx, through, completion, id)
}

// askLoaded sends a completion group a request about a transfer, retrying while the group is loading its members.
func askLoaded(ctx context.Context, through entity.Requester, completion, op, id string, res proto.Message) *errcode.Error {
	for {
		err := entity.Ask(ctx, through, completionAt(completion), op, &clusterpb.MemberCall{Id: id}, res)
		if err == nil {
			return nil
		}
		if backend.AsError(err).Code != errcode.Overloaded || retry.Sleep(ctx, overloadedDelay) != nil {
			return backend.AsError(err)
		}
	}
}

// ReportMember reports a member's phase to its completion group.
func ReportMember(ctx context.Context, through entity.Requester, completion, id string, phase transfer.Phase) error {
	return entity.Ask(ctx, through, completionAt(completion), message.OpMember, &clusterpb.MemberCall{Id: id, Status: string(phase)}, nil)
}

// CreateTask creates a task unless one with the same ID exists. It fails only if ctx is done or the task is rejected.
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
