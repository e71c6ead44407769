package client

import (
	"context"

	pb "godwit/protos/godwit/v1"
)

// The methods in this file are for programs that restart jobs automatically. They keep the job's original submission
// time, so a delayed job does not overwrite files that were written after it was first submitted.

// Repeat is like [Client.Retry], but keeps the transfer's original submission time.
func (c *Client) Repeat(ctx context.Context, id string) (*pb.Transfer, error) {
	op := operation{name: "retry transfer", id: id, nonIdempotent: true}
	return call[*pb.Transfer](ctx, c, op, &pb.RetryTransferRequest{Id: id, KeepOrder: true})
}

// RepeatSync is like [Client.RunSync], but keeps the previous run's submission time, so newer files are not
// overwritten.
func (c *Client) RepeatSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "run sync", id: name}, &pb.RunSyncRequest{Name: name, KeepOrder: true})
}

// ContinueSync is like [Client.ResumeSync], but is meant for a caller that was following a run when the node executing
// it exited. The run continues as if it had not been interrupted, rather than being treated as a delayed job that must
// not overwrite newer files.
func (c *Client) ContinueSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "resume sync", id: name}, &pb.ResumeSyncRequest{Name: name, Followed: true})
}
