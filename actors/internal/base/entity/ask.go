package entity

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// AskTimeout is the timeout for one attempt of an idempotent request to an entity. RetryInterval is the delay between
// attempts.
const (
	AskTimeout    = 10 * time.Second
	RetryInterval = 2 * time.Second
)

// ParallelRequests is the maximum number of concurrent requests per operation.
const ParallelRequests = 16

// Requester sends a request to the node that owns a transfer or an entity.
type Requester interface {
	Request(ctx context.Context, r message.ForTransfer) (*message.Result, error)
}

// Ask sends a request to an entity and decodes the response into res, unless res is nil.
func Ask(ctx context.Context, through Requester, at record.Address, op string, req, res proto.Message) error {
	return AskWith(ctx, through, message.EntityRequest{At: at, Op: op}, req, res)
}

// AskWith is like [Ask], but takes the request to send, whose Body it sets to req.
func AskWith(ctx context.Context, through Requester, r message.EntityRequest, req, res proto.Message) error {
	body, err := proto.Marshal(req)
	if err != nil {
		return errcode.Errorf(errcode.Internal, "encode %s: %v", r.Op, err)
	}
	r.Body = body
	answer, err := through.Request(ctx, &r)
	if waitsForRecord(r.At.Kind, r.Op) {
		err = record.AsOutage(err)
	}
	if err != nil {
		return err
	}
	if res == nil {
		return nil
	}
	if err := proto.Unmarshal(answer.Body, res); err != nil {
		return errcode.Errorf(errcode.Internal, "failed to decode the response to %s", r.Op)
	}
	return nil
}

// waitsForRecord reports whether a request of this kind should be retried while the target's record cannot be read. For
// these requests, an error would fail the whole job that sent them.
func waitsForRecord(kind record.Kind, op string) bool {
	switch kind {
	case record.KindBatch:
		return op == message.OpGet || op == message.OpCreate
	case record.KindTask:
		return op == message.OpCreate
	}
	return false
}

// Discard deletes an unreadable record directly, since it has no actor.
func Discard(ctx context.Context, through Requester, records *record.Store, at record.Address) error {
	if err := record.Discard(ctx, records.Records, at.Key()); err != nil {
		return err
	}
	// Send an arbitrary request to make the owning node reload the record and notice that it is gone.
	_, _ = through.Request(ctx, &message.EntityRequest{At: at, Op: message.OpGet})
	return nil
}

// Conflict returns the error for creating an entity whose ID is taken. what is the entity's kind.
func Conflict(what, id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.IDConflict,
		Op:      "create " + what,
		Subject: id,
		Field:   "id",
		Message: "a " + what + " with this ID already exists with different settings",
	}
}
