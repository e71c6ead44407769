package client

import (
	"context"

	pb "godwit/protos/godwit/v1"
)

// Operation is a handle to a transfer. The transfer runs independently of any handles. An Operation is not safe for
// concurrent use.
type Operation struct {
	c    *Client
	last *pb.Transfer
}

// Attach returns a handle to an existing transfer, which may have been created by another program.
func (c *Client) Attach(ctx context.Context, id string) (*Operation, error) {
	t, err := c.Get(ctx, id)
	if err != nil {
		return nil, err
	}
	return &Operation{c: c, last: t}, nil
}

// Download creates and starts a transfer, and returns a handle to it.
func (c *Client) Download(ctx context.Context, t *pb.Transfer) (*Operation, error) {
	created, err := c.Create(ctx, t, true)
	if err != nil {
		return nil, err
	}
	return &Operation{c: c, last: created}, nil
}

// Current returns handles to all unfinished transfers. Programs typically call it at startup to find the transfers left
// from an earlier run.
func (c *Client) Current(ctx context.Context) ([]*Operation, error) {
	live := &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{
		pb.Transfer_IDLE, pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED,
	}}
	var ops []*Operation
	for t, err := range c.List(ctx, live) {
		if err != nil {
			return nil, err
		}
		ops = append(ops, &Operation{c: c, last: t})
	}
	return ops, nil
}

// ID returns the id of the transfer.
func (o *Operation) ID() string { return o.last.GetId() }

// Transfer returns the last state seen by this handle. The caller must not modify it.
func (o *Operation) Transfer() *pb.Transfer { return o.last }

// Wait waits for the transfer to finish and returns the last state seen. If progress is not nil, it is called with the
// current state and with each update. Wait returns a nil error if the transfer completed, and the transfer's own error
// if it failed (see [ErrorOf]). Any other error means that Wait stopped before the transfer finished. Canceling ctx
// does not affect the transfer. If a completed transfer has its Attention field set, its result may be wrong or
// incomplete.
func (o *Operation) Wait(ctx context.Context, progress func(*pb.Transfer)) (*pb.Transfer, error) {
	for t, err := range o.c.Watch(ctx, o.ID()) {
		if err != nil {
			return o.last, err
		}
		o.last = t
		if progress != nil {
			progress(t)
		}
	}
	return o.last, ErrorOf(o.last)
}

// Pause stops the transfer until [Operation.Resume]. Its partial data is kept.
func (o *Operation) Pause(ctx context.Context) error { return o.update(o.c.Pause(ctx, o.ID())) }

// Resume undoes [Operation.Pause].
func (o *Operation) Resume(ctx context.Context) error { return o.update(o.c.Resume(ctx, o.ID())) }

// Cancel stops the transfer permanently and removes its partial data.
func (o *Operation) Cancel(ctx context.Context, reason string) error {
	return o.update(o.c.Cancel(ctx, o.ID(), reason))
}

// Acknowledge records that the caller saw the transfer's final state.
func (o *Operation) Acknowledge(ctx context.Context) error {
	return o.update(o.c.Acknowledge(ctx, o.ID()))
}

func (o *Operation) update(t *pb.Transfer, err error) error {
	if err == nil {
		o.last = t
	}
	return err
}
