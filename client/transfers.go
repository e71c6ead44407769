package client

import (
	"context"
	"iter"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// Create makes a transfer, and starts it if start is set. It is idempotent by
// id: with an id that exists and the same settings it returns the transfer as it
// is, with others it fails with "id.conflict". An empty id gets a new
// one here, so that a lost answer cannot make two transfers.
func (c *Client) Create(ctx context.Context, t *pb.Transfer, start bool) (*pb.Transfer, error) {
	if t.GetId() == "" {
		t = proto.CloneOf(t)
		t.Id = ulid.Make().String()
	}
	return call[*pb.Transfer](ctx, c, operation{name: "create transfer", id: t.GetId()},
		&pb.CreateTransferRequest{Transfer: t, Start: &start})
}

// Limits of one call of CreateMany, in transfers and in bytes.
const (
	maxCreate      = 1000
	maxCreateBytes = 1 << 20
)

// CreateMany is Create for many transfers, with few calls. The results have the order of the
// transfers; if one is refused the others are still created. If a call fails, the results of
// earlier calls are returned.
func (c *Client) CreateMany(ctx context.Context, req *pb.CreateTransfersRequest) ([]*pb.CreateTransferResult, error) {
	var results []*pb.CreateTransferResult
	for rest := req.GetTransfers(); len(rest) > 0; {
		part := &pb.CreateTransfersRequest{Start: req.Start, NewDestinations: req.GetNewDestinations()}
		for size := 0; len(rest) > 0 && len(part.Transfers) < maxCreate; rest = rest[1:] {
			t := rest[0]
			if size += proto.Size(t); size > maxCreateBytes && len(part.Transfers) > 0 {
				break
			}
			if t.GetId() == "" {
				t = proto.CloneOf(t)
				t.Id = ulid.Make().String()
			}
			part.Transfers = append(part.Transfers, t)
		}
		answer, err := call[*pb.CreateTransfersResponse](ctx, c, operation{name: "create transfers"}, part)
		if err != nil {
			return results, err
		}
		results = append(results, answer.GetResults()...)
	}
	return results, nil
}

// Replace is Create, but a download with this id that neither runs nor has completed gets the new
// settings: another URL, other headers or limits. It continues with its bytes if the content is
// the same, once it is started, resumed or retried.
func (c *Client) Replace(ctx context.Context, t *pb.Transfer, start bool) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "replace transfer", id: t.GetId()},
		&pb.CreateTransferRequest{Transfer: t, Start: &start, Replace: true})
}

// Get returns the transfer as it is now.
func (c *Client) Get(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "get transfer", id: id}, &pb.GetTransferRequest{Id: id})
}

// List yields all transfers that match, fetching page after page. The page
// token of the request is where it begins. An error ends it.
func (c *Client) List(ctx context.Context, filter *pb.ListTransfersRequest) iter.Seq2[*pb.Transfer, error] {
	req := &pb.ListTransfersRequest{}
	if filter != nil {
		req = proto.CloneOf(filter)
	}
	return pages(req.GetPageToken(), func(token string) ([]*pb.Transfer, string, error) {
		req := proto.CloneOf(req)
		req.PageToken = token
		page, err := call[*pb.ListTransfersResponse](ctx, c, operation{name: "list transfers"}, req)
		return page.GetTransfers(), page.GetNextPageToken(), err
	})
}

// Summary returns the counts and rates of the cluster. Its cost does not depend on the number of
// transfers.
func (c *Client) Summary(ctx context.Context) (*pb.Summary, error) {
	return call[*pb.Summary](ctx, c, operation{name: "get summary"}, &pb.GetSummaryRequest{})
}

// Start lets an idle transfer run. It is repeated like reading is: what runs
// already stays as it is. When the first answer was lost and the transfer has
// ended since, the repetition fails with "state.conflict".
func (c *Client) Start(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "start transfer", id: id}, &pb.StartTransferRequest{Id: id})
}

// Pause stops it until Resume; its bytes are kept. It is repeated as Start is.
func (c *Client) Pause(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "pause transfer", id: id}, &pb.PauseTransferRequest{Id: id})
}

// Resume takes back Pause, and a pause after a recoverable error. It is
// repeated as Start is.
func (c *Client) Resume(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "resume transfer", id: id}, &pb.ResumeTransferRequest{Id: id})
}

// Cancel ends it for good and removes its bytes. Repeated, it finds the transfer
// canceled and leaves it so.
func (c *Client) Cancel(ctx context.Context, id, reason string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "cancel transfer", id: id},
		&pb.CancelTransferRequest{Id: id, Reason: reason})
}

// Retry makes a failed transfer run again with the bytes it has. As a second
// one could revive a transfer that failed again meanwhile, it is sent to
// another server only if the first one was not reached.
func (c *Client) Retry(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "retry transfer", id: id, nonIdempotent: true}, &pb.RetryTransferRequest{Id: id})
}

// Acknowledge says that the end of a transfer was noticed. Repeated, it changes
// nothing.
func (c *Client) Acknowledge(ctx context.Context, id string) (*pb.Transfer, error) {
	return call[*pb.Transfer](ctx, c, operation{name: "acknowledge transfer", id: id},
		&pb.AcknowledgeTransferRequest{Id: id})
}

// Delete removes a transfer that has ended, with the bytes that a failed one
// keeps; never its result. When the first answer was lost, the repetition fails
// with "transfer.not_found": it is gone.
func (c *Client) Delete(ctx context.Context, id string) error {
	_, err := call[*pb.DeleteTransferResponse](ctx, c, operation{name: "delete transfer", id: id}, &pb.DeleteTransferRequest{Id: id})
	return err
}

// Bulk changes many transfers in one way, or reports what it would change. It has no timeout. When
// it is repeated it continues with the remaining transfers, except that a retry is sent to another
// server only if the first one was not reached.
func (c *Client) Bulk(ctx context.Context, req *pb.BulkTransfersRequest) (*pb.BulkTransfersResponse, error) {
	op := operation{name: "change transfers", noTimeout: true, nonIdempotent: req.GetAction() == pb.BulkTransfersRequest_RETRY}
	return call[*pb.BulkTransfersResponse](ctx, c, op, req)
}

// Update changes the fields that are present. Without an etag it can be repeated. With one it
// applies only to that version, and is sent to another server only if the first one was not
// reached; the same is true if it appends headers, which would be appended twice.
func (c *Client) Update(ctx context.Context, req *pb.UpdateTransferRequest) (*pb.Transfer, error) {
	op := operation{name: "update transfer", id: req.GetId(), nonIdempotent: req.GetEtag() != "" || len(req.GetAppendHeaders()) > 0}
	return call[*pb.Transfer](ctx, c, op, req)
}

// Inspect returns what the source of a download is, without creating a transfer.
func (c *Client) Inspect(ctx context.Context, req *pb.InspectSourceRequest) (*pb.InspectSourceResponse, error) {
	return call[*pb.InspectSourceResponse](ctx, c, operation{name: "inspect source", noTimeout: true}, req)
}

// FindResult returns the completed download whose result is at the destination of t and is what the
// source has now, or nil if the content must be downloaded. With adopt, a destination for which no
// download is recorded is accepted if it has the size of the source and is not older.
func (c *Client) FindResult(ctx context.Context, t *pb.Transfer, adopt bool) (*pb.Transfer, error) {
	op := operation{name: "find result", id: t.GetId(), noTimeout: true}
	res, err := call[*pb.FindResultResponse](ctx, c, op, &pb.FindResultRequest{Transfer: t, Adopt: adopt})
	return res.GetTransfer(), err
}

// Explain returns the transfer and, in words, why it does not run, the binding
// constraint first, or how fast it is and what limits it.
func (c *Client) Explain(ctx context.Context, id string) (*pb.Transfer, []string, error) {
	res, err := call[*pb.ExplainTransferResponse](ctx, c, operation{name: "explain transfer", id: id}, &pb.ExplainTransferRequest{Id: id})
	if err != nil {
		return nil, nil, err
	}
	return res.GetTransfer(), res.GetReasons(), nil
}
