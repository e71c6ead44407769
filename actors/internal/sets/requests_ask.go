package sets

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/message"
	"godwit/actors/record"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// AskTimeout is the timeout of one attempt of a repeatable request to a group or task;
// RetryInterval is the time between two attempts.
const (
	AskTimeout    = 10 * time.Second
	RetryInterval = 2 * time.Second
)

// Requester sends a request to the node that has a transfer, a group or a task.
type Requester interface {
	Request(ctx context.Context, r message.ForTransfer) (*message.Result, error)
}

// Ask sends a request to a group or task and decodes the response into res, unless res is nil.
func Ask(ctx context.Context, through Requester, at record.Address, op string, req, res proto.Message) error {
	body, err := proto.Marshal(req)
	if err != nil {
		return errcode.Errorf(errcode.Internal, "encode %s: %v", op, err)
	}
	answer, err := through.Request(ctx, &message.EntityRequest{At: at, Op: op, Body: body})
	if err != nil {
		return err
	}
	if res == nil {
		return nil
	}
	if err := proto.Unmarshal(answer.Body, res); err != nil {
		return errcode.Errorf(errcode.Internal, "the response to %s is not readable", op)
	}
	return nil
}

// overloadedDelay is the delay before retrying a request to a group that is loading its members.
const overloadedDelay = 400 * time.Millisecond

// Join adds a transfer to a completion group.
func Join(ctx context.Context, through Requester, completion, id string) *errcode.Error {
	to, call := record.Address{Kind: record.KindCompletion, ID: completion}, &clusterpb.MemberCall{Id: id}
	for {
		err := Ask(ctx, through, to, message.OpJoin, call, nil)
		if err == nil {
			return nil
		}
		if record.AsError(err).Code != errcode.Overloaded || retry.Sleep(ctx, overloadedDelay) != nil {
			return record.AsError(err)
		}
	}
}

// CreateTask creates a task, if there is none with its id. It fails only when ctx ends or the task
// is refused.
func CreateTask(ctx context.Context, through Requester, sealer record.Sealer, state *task.State) error {
	body := &recordpb.Task{}
	if err := record.EncodeTask(body, state, sealer); err != nil {
		return err
	}
	for {
		err := Ask(ctx, through, record.Address{Kind: record.KindTask, ID: state.ID}, message.OpCreate, body, nil)
		if err == nil || record.AsError(err).Code.Class() != errcode.Transient {
			return err
		}
		if err := retry.Sleep(ctx, RetryInterval); err != nil {
			return err
		}
	}
}
