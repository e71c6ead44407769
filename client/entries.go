package client

import (
	"context"
	"iter"

	pb "godwit/protos/godwit/v1"
)

// Entries yields a folder's entries, sorted bytewise by path, or a single entry for a file. If the connection to the
// godwit server is lost, the listing resumes after the last entry, on another server if necessary. An error ends the
// sequence.
//
// The listing is complete only if there is no error and no entry has its Error field set.
func (c *Client) Entries(ctx context.Context, req *pb.ListEntriesRequest) iter.Seq2[*pb.Entry, error] {
	return func(yield func(*pb.Entry, error) bool) {
		l := &entryStream{req: withPlaceRetries(ctx, req), retry: newReconnect(c), yield: yield}
		for {
			err := l.receive(ctx)
			if err == nil {
				return
			}
			if failure := l.retry.failOver(ctx, translate(ctx, "list entries", "", err)); failure != nil {
				yield(nil, failure)
				return
			}
		}
	}
}

// entryStream holds the state of a listing across reconnects.
type entryStream struct {
	req   *pb.ListEntriesRequest
	retry *reconnect
	yield func(*pb.Entry, error) bool
	// last is the exact path of the most recent entry. It normally equals req.After, the position from which the
	// listing resumes, but req.After cannot hold a path that is invalid UTF-8.
	last string
}

// receive reads one stream. It returns nil at the end of the listing, or if the consumer stopped iterating.
func (l *entryStream) receive(ctx context.Context) error {
	known := l.last
	for response, err := range messages[pb.ListEntriesResponse](ctx, l.retry.next(), l.req) {
		if err != nil {
			return err
		}
		reportWait(ctx, response)
		for _, entry := range response.GetEntries() {
			path := EntryPath(entry)
			if path <= known {
				continue
			}
			l.retry.ok()
			l.last = max(l.last, path)
			if l.last == entry.GetPath() {
				l.req.After = l.last
			}
			if !l.yield(entry, nil) {
				return nil
			}
		}
	}
	return nil
}

// EntryPath returns the exact path of an entry, which may be invalid UTF-8.
func EntryPath(entry *pb.Entry) string {
	if raw := entry.GetRawPath(); len(raw) > 0 {
		return string(raw)
	}
	return entry.GetPath()
}
