package client

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// ComparePlaces yields the differences between two files or folders, with running totals. The two are equal only if it
// yields neither a difference nor an error.
func (c *Client) ComparePlaces(ctx context.Context, req *pb.ComparePlacesRequest) iter.Seq2[*pb.ComparePlacesResponse, error] {
	return responses[pb.ComparePlacesResponse](ctx, c, "compare places", withPlaceRetries(ctx, req))
}

// CompareNames reports whether two names refer to the same file in a folder. It tests this by writing and removing a
// small file there.
func (c *Client) CompareNames(ctx context.Context, req *pb.CompareNamesRequest) (same bool, err error) {
	response, err := call[*pb.CompareNamesResponse](ctx, c, operation{name: "compare names", noTimeout: true}, req)
	return response.GetSame(), err
}

// PlanRemoval yields the entries to pass to [Client.RemoveEntries] in order to remove a file or folder. It does not
// modify anything.
func (c *Client) PlanRemoval(ctx context.Context, req *pb.PlanRemovalRequest) iter.Seq2[*pb.PlanRemovalResponse, error] {
	return responses[pb.PlanRemovalResponse](ctx, c, "plan removal", withPlaceRetries(ctx, req))
}

// RemoveEntries removes up to 1,000 entries obtained from [Client.PlanRemoval], and returns them. Entries that could
// not be removed have their Error field set.
func (c *Client) RemoveEntries(ctx context.Context, req *pb.RemoveEntriesRequest) ([]*pb.Entry, error) {
	response, err := call[*pb.RemoveEntriesResponse](ctx, c, operation{name: "remove entries", noTimeout: true}, req)
	return response.GetEntries(), err
}

// responses yields the messages of a non-resumable stream. It fails over to another server only before the first
// message arrives. Iteration stops after an error.
func responses[Response any](ctx context.Context, c *Client, name string, req proto.Message) iter.Seq2[*Response, error] {
	return func(yield func(*Response, error) bool) {
		retry := newReconnect(c)
		begun := false
		receive := func() error {
			for response, err := range messages[Response](ctx, retry.next(), req) {
				if err != nil {
					return err
				}
				if reportWait(ctx, response) {
					continue
				}
				begun = true
				retry.ok()
				if !yield(response, nil) {
					break
				}
			}
			return nil
		}
		for err := receive(); err != nil; err = receive() {
			failure := translate(ctx, name, "", err)
			if !begun {
				failure = retry.failOver(ctx, failure)
			}
			if failure != nil {
				yield(nil, failure)
				return
			}
		}
	}
}
