package create

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/retry"
	pb "godwit/protos/godwit/v1"
)

// removeEntries removes a request's entries, retrying those that [removal.mayRetry] allows. It sets the error on each
// entry that was not removed, or returns an error if the whole request failed.
func (r *removal) removeEntries(ctx context.Context, req *pb.RemoveEntriesRequest) error {
	pending := req.GetEntries()
	attempted := 0
	var refusal *client.Error
	policy := retry.Policy{
		Retries:    int(r.retries),
		Retryable:  func(err error) bool { return errors.As(err, &refusal) && r.mayRetry(refusal) },
		Backoff:    func(failures int) time.Duration { return max(retry.LikeTransfer(failures), refusal.RetryAfter) },
		Progressed: func() bool { return len(pending) < attempted },
		Waiting:    r.retryPrinter(),
	}
	err := retry.Do(ctx, policy, func() (err error) {
		attempted = len(pending)
		pending, err = r.removeOnce(ctx, req, pending)
		return err
	})
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if len(pending) == len(req.GetEntries()) {
		return err
	}
	for _, entry := range pending {
		entry.Error = cli.Describe(err)
	}
	return nil
}

// mayRetry reports whether to retry a removal that failed with e.
func (r *removal) mayRetry(e *client.Error) bool {
	return e.Busy || (r.retriesUnavailable() && submit.WorthRetrying(e))
}

// removeOnce makes one attempt to remove entries. It returns the entries that are still pending and the error that
// caused it.
func (r *removal) removeOnce(ctx context.Context, req *pb.RemoveEntriesRequest, entries []*pb.Entry) (pending []*pb.Entry, err error) {
	part := proto.CloneOf(req)
	part.Entries = entries
	results, err := r.session.RemoveEntries(ctx, part)
	if err != nil {
		return entries, err
	}
	if len(results) != len(entries) {
		return entries, errors.New("server did not return a result for every file")
	}
	for i, result := range results {
		e := result.GetError()
		failure := &client.Error{
			Code:       e.GetCode(),
			Reason:     e.GetReason(),
			Message:    e.GetMessage(),
			Retryable:  e.GetRetryable(),
			Busy:       e.GetRetryAfter() != nil,
			RetryAfter: e.GetRetryAfter().AsDuration(),
		}
		if e == nil || !r.mayRetry(failure) {
			entries[i].Error = e
			continue
		}
		pending = append(pending, entries[i])
		err = failure
	}
	return pending, err
}
