package client

import (
	"context"
	"iter"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// Create creates a transfer, and starts it if start is true. If a transfer with the same ID and settings already
// exists, it is returned instead. The call fails with "id.conflict" if the settings differ, or if the existing transfer
// completed before the call and its result is missing. If the ID is empty, the client generates one, so that a retry
// after a lost response cannot create a duplicate.
func (c *Client) Create(ctx context.Context, t *pb.Transfer, start bool) (*pb.Transfer, error) {
	t = withID(t)
	return call[*pb.Transfer](ctx, c, operation{name: "create transfer", id: t.GetId()},
		&pb.CreateTransferRequest{Transfer: t, Start: &start})
}

// withID returns t, or a copy with a generated ID if it has none.
func withID(t *pb.Transfer) *pb.Transfer {
	if t.GetId() == "" {
		t = proto.CloneOf(t)
		t.Id = ulid.Make().String()
	}
	return t
}

// withIDUnlessDerived is like withID, but leaves the ID to the server if that can derive it from the source.
func withIDUnlessDerived(t *pb.Transfer) *pb.Transfer {
	if t.GetSource().GetUrl() == "" || t.GetUpload().GetSpooled() {
		return withID(t)
	}
	return t
}

// Maximum number of transfers and bytes in one batch.
const (
	maxBatch      = 1000
	maxBatchBytes = 1 << 20
)

// batches splits transfers into batches that one call can carry.
func batches(transfers []*pb.Transfer) iter.Seq[[]*pb.Transfer] {
	return func(yield func([]*pb.Transfer) bool) {
		for rest := transfers; len(rest) > 0; {
			n := 1
			for size := proto.Size(rest[0]); n < min(len(rest), maxBatch); n++ {
				size += proto.Size(rest[n])
				if size > maxBatchBytes {
					break
				}
			}
			if !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// CreateMany is like [Client.Create] for many transfers, which it sends in batches. The results are in the same order
// as the transfers. If one transfer is rejected, the others are still created. If a batch fails, the results of the
// earlier batches are returned.
func (c *Client) CreateMany(ctx context.Context, req *pb.CreateTransfersRequest) ([]*pb.CreateTransferResult, error) {
	var results []*pb.CreateTransferResult
	for batch := range batches(req.GetTransfers()) {
		part := &pb.CreateTransfersRequest{Start: req.Start, NewDestinations: req.GetNewDestinations(), Brief: req.GetBrief()}
		for _, t := range batch {
			part.Transfers = append(part.Transfers, withID(t))
		}
		answer, err := call[*pb.CreateTransfersResponse](ctx, c, operation{name: "create transfers"}, part)
		if err != nil {
			return results, err
		}
		results = append(results, answer.GetResults()...)
	}
	return results, nil
}

// Ensure makes the destination of t current, as the commands get, cp and put do. It creates a transfer, joins or resumes
// an earlier one, or finds that nothing needs to be copied. Wait for the transfer in the response. Unlike
// [Client.Create], it asks the source whether an earlier result is still current. options may be nil.
func (c *Client) Ensure(ctx context.Context, t *pb.Transfer, options *pb.EnsureOptions) (*pb.EnsureTransferResponse, error) {
	op := operation{name: "ensure transfer", id: t.GetId(), noTimeout: true}
	return call[*pb.EnsureTransferResponse](ctx, c, op, &pb.EnsureTransferRequest{Transfer: withIDUnlessDerived(t), Options: options})
}

// EnsureMany is like [Client.Ensure] for many transfers, which it sends in batches as [Client.CreateMany] does. For the
// error of a result, see [ErrorOfResult].
func (c *Client) EnsureMany(ctx context.Context, req *pb.EnsureTransfersRequest) ([]*pb.EnsureTransferResponse, error) {
	var results []*pb.EnsureTransferResponse
	for batch := range batches(req.GetTransfers()) {
		part := &pb.EnsureTransfersRequest{Options: req.GetOptions(), Brief: req.GetBrief()}
		for _, t := range batch {
			part.Transfers = append(part.Transfers, withIDUnlessDerived(t))
		}
		answer, err := call[*pb.EnsureTransfersResponse](ctx, c, operation{name: "ensure transfers", noTimeout: true}, part)
		if err != nil {
			return results, err
		}
		results = append(results, answer.GetResults()...)
	}
	return results, nil
}

// Replace is like [Client.Create], but if a download with the same ID exists and is neither running nor completed, it
// updates that download's settings, such as the URL, headers or limits. When the download next runs, it keeps its
// partial data if the content is unchanged.
func (c *Client) Replace(ctx context.Context, t *pb.Transfer, start bool) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "replace transfer", id: t.GetId()},
		&pb.CreateTransferRequest{Transfer: t, Start: &start, Replace: true})
}

// Get returns the current state of a transfer.
func (c *Client) Get(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "get transfer", id: id}, &pb.GetTransferRequest{Id: id})
}

// List yields all transfers that match filter, starting at the filter's page token. It fetches
// pages as needed. An error ends the sequence.
func (c *Client) List(ctx context.Context, filter *pb.ListTransfersRequest) iter.Seq2[*pb.Transfer, error] {
	req := &pb.ListTransfersRequest{}
	proto.Merge(req, filter)
	return pages(req.GetPageToken(), func(token string) ([]*pb.Transfer, string, error) {
		req := proto.CloneOf(req)
		req.PageToken = token
		op := operation{name: "list transfers"}
		page, err := call[*pb.ListTransfersResponse](ctx, c, op, req)
		return page.GetTransfers(), page.GetNextPageToken(), err
	})
}

// Summary returns cluster-wide transfer counts and rates. Its cost does not depend on the number of transfers.
func (c *Client) Summary(ctx context.Context) (*pb.Summary, error) {
	return call[*pb.Summary](ctx, c, operation{name: "get summary"}, &pb.GetSummaryRequest{})
}

// Start starts an idle transfer. It has no effect on a running transfer. If the response is lost, the request is
// retried, and fails with "state.conflict" if the transfer has finished in the meantime.
func (c *Client) Start(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "start transfer", id: id}, &pb.StartTransferRequest{Id: id})
}

// Pause stops a transfer until [Client.Resume] is called. Its partial data is kept. It follows the same retry rules as
// [Client.Start].
func (c *Client) Pause(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "pause transfer", id: id}, &pb.PauseTransferRequest{Id: id})
}

// Resume resumes a transfer that was paused by [Client.Pause] or by a recoverable error. It follows the same retry
// rules as [Client.Start].
func (c *Client) Resume(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "resume transfer", id: id}, &pb.ResumeTransferRequest{Id: id})
}

// Cancel stops a transfer permanently and removes its partial data. It is idempotent.
func (c *Client) Cancel(ctx context.Context, id, reason string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "cancel transfer", id: id},
		&pb.CancelTransferRequest{Id: id, Reason: reason})
}

// Retry runs a failed transfer again, keeping its partial data. The request is sent to another server only if the first
// server was not reached, because a duplicate could restart a transfer that failed again in the meantime.
func (c *Client) Retry(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "retry transfer", id: id, nonIdempotent: true}, &pb.RetryTransferRequest{Id: id})
}

// Acknowledge records that the caller saw a transfer's final state. It is idempotent.
func (c *Client) Acknowledge(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "acknowledge transfer", id: id},
		&pb.AcknowledgeTransferRequest{Id: id})
}

// Delete removes a finished transfer and any partial data left by a failure. It never removes the transferred file. If
// the response is lost, the request is retried and may then fail with "transfer.not_found".
func (c *Client) Delete(ctx context.Context, id string) error {
	_, err := call[*pb.DeleteTransferResponse](ctx, c, operation{name: "delete transfer", id: id}, &pb.DeleteTransferRequest{Id: id})
	return err
}

// Bulk applies an action to many transfers, or reports which transfers would be affected. It has no timeout. If the
// request is repeated, it continues with the remaining transfers. For the retry action, the request is sent to another
// server only if the first could not be reached.
func (c *Client) Bulk(ctx context.Context, req *pb.BulkTransfersRequest) (*pb.BulkTransfersResponse, error) {
	op := operation{
		name:          "change transfers",
		noTimeout:     true,
		nonIdempotent: req.GetAction() == pb.BulkTransfersRequest_RETRY,
	}
	return call[*pb.BulkTransfersResponse](ctx, c, op, req)
}

// Update changes the fields that are set in req. With an etag, the update applies only to that
// version of the transfer. A request that has an etag or appends headers is not idempotent, so it
// is sent to another server only if the first server was not reached.
func (c *Client) Update(ctx context.Context, req *pb.UpdateTransferRequest) (*pb.Transfer, error) {
	op := operation{
		name:          "update transfer",
		id:            req.GetId(),
		nonIdempotent: req.GetEtag() != "" || len(req.GetAppendHeaders()) > 0,
	}
	return call[*pb.Transfer](ctx, c, op, req)
}

// Inspect describes the source of a download without creating a transfer.
func (c *Client) Inspect(ctx context.Context, req *pb.InspectSourceRequest) (*pb.InspectSourceResponse, error) {
	return call[*pb.InspectSourceResponse](ctx, c, operation{name: "inspect source", noTimeout: true}, req)
}

// Explain returns a transfer and a human-readable explanation of its state. For a transfer that is not running, it
// lists the reasons, most important first. For a running transfer, it reports the speed and the bottleneck.
func (c *Client) Explain(ctx context.Context, id string) (*pb.Transfer, []string, error) {
	res, err := call[*pb.ExplainTransferResponse](ctx, c, operation{name: "explain transfer", id: id}, &pb.ExplainTransferRequest{Id: id})
	return res.GetTransfer(), res.GetReasons(), err
}
