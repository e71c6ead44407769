package client

import (
	"context"

	pb "godwit/protos/godwit/v1"
)

// The calls in this file are for programs that restart jobs automatically. They do not count as a new submission, so a
// delayed job still does not overwrite files that were written after it was first submitted.

// Repeat is like [Client.Retry], but does not count as a new submission of the transfer.
func (c *Client) Repeat(ctx context.Context, id string) (*pb.Transfer, error) {
	op := operation{name: "retry transfer", id: id, nonIdempotent: true}
	return call[*pb.Transfer](ctx, c, op, &pb.RetryTransferRequest{Id: id, KeepOrder: true})
}

// RepeatSync is like [Client.RunSync], but reuses the last run's submission instead of making a new one.
func (c *Client) RepeatSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "run sync", id: name}, &pb.RunSyncRequest{Name: name, KeepOrder: true})
}

// ContinueSync is like [Client.ResumeSync], for a caller that watched the run until its node's process exited. The sync
// is then not treated as delayed.
func (c *Client) ContinueSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "resume sync", id: name}, &pb.ResumeSyncRequest{Name: name, Followed: true})
}
