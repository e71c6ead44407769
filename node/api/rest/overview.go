package rest

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

const (
	// pollInterval is how often the summary is read. A change in the summary means that the list
	// may have changed. Changes that the summary does not show are found by rereading the list
	// every listInterval.
	pollInterval = time.Second
	listInterval = 10 * time.Second
)

// overview watches the cluster summary and, if list is set, one page of transfers.
type overview struct {
	transfers Transfers
	list      *pb.ListTransfersRequest

	// summary and page are the messages most recently sent. read is when page was fetched.
	summary *pb.Summary
	page    *pb.ListTransfersResponse
	read    time.Time
}

// follow is a [source] that polls until ctx is done or an error occurs.
func (o *overview) follow(ctx context.Context, send func(string, proto.Message) error) error {
	tick := time.Tick(pollInterval)
	for {
		if err := o.poll(ctx, send); err != nil {
			return err
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// poll sends the changes since the last poll.
func (o *overview) poll(ctx context.Context, send func(string, proto.Message) error) error {
	res, err := o.transfers.GetSummary(ctx, &pb.GetSummaryRequest{})
	if err != nil {
		return err
	}
	before := o.summary
	o.summary = res
	if !proto.Equal(before, o.summary) {
		if err := send("summary", o.summary); err != nil {
			return err
		}
	}
	same := maps.Equal(before.GetTransfers(), o.summary.GetTransfers()) && maps.Equal(before.GetAttentionCodes(), o.summary.GetAttentionCodes())
	if o.list == nil || (same && !slices.ContainsFunc(o.page.GetTransfers(), isRunning) && time.Since(o.read) < listInterval) {
		return nil
	}
	return o.pollPage(ctx, send)
}

func isRunning(t *pb.Transfer) bool { return t.GetStatus() == pb.Transfer_RUNNING }

// pollPage fetches the page of transfers and sends those that have changed. If the list of transfers itself has
// changed, it sends the whole page.
func (o *overview) pollPage(ctx context.Context, send func(string, proto.Message) error) error {
	res, err := o.transfers.ListTransfers(ctx, o.list)
	if err != nil {
		return err
	}
	before := o.page
	o.page = res
	o.read = time.Now()
	same := func(a, b *pb.Transfer) bool { return a.GetId() == b.GetId() }
	if before == nil || before.GetNextPageToken() != o.page.GetNextPageToken() || !slices.EqualFunc(before.GetTransfers(), o.page.GetTransfers(), same) {
		return send("page", o.page)
	}
	for i, t := range o.page.GetTransfers() {
		if !proto.Equal(t, before.GetTransfers()[i]) {
			if err := send("transfer", t); err != nil {
				return err
			}
		}
	}
	return nil
}
