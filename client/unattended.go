package client

import (
	"context"

	pb "godwit/protos/godwit/v1"
)

// These calls are for programs that keep work going without being asked by a person. None is a new order, so work that has
// waited still leaves alone the files that were written after its original request.

// Repeat is like [Client.Retry], but keeps the order of the transfer.
func (c *Client) Repeat(ctx context.Context, id string) (*pb.Transfer, error) {
	op := operation{name: "retry transfer", id: id, nonIdempotent: true}
	return call[*pb.Transfer](ctx, c, op, &pb.RetryTransferRequest{Id: id, KeepOrder: true})
}

// RepeatSync is like [Client.RunSync], but keeps the order of the last run.
func (c *Client) RepeatSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "run sync", id: name}, &pb.RunSyncRequest{Name: name, KeepOrder: true})
}

// ContinueSync is like [Client.ResumeSync], for a caller that has watched the run until the process of its node ended.
// The sync then does not count as one that has waited.
func (c *Client) ContinueSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "resume sync", id: name}, &pb.ResumeSyncRequest{Name: name, Followed: true})
}
