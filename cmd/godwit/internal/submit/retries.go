package submit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/retry"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// retryPolicy returns a retry policy based on the transfer's retry limit.
func retryPolicy(want *pb.Transfer, retries func(*client.Error) bool) retry.Policy {
	policy := retry.Policy{Retries: request.DefaultRetries}
	if want.Retries != nil {
		policy.Retries = int(want.GetRetries())
	}
	var refusal *client.Error
	policy.Retryable = func(err error) bool { return errors.As(err, &refusal) && retries(refusal) }
	policy.Backoff = func(failures int) time.Duration { return max(retry.LikeTransfer(failures), refusal.RetryAfter) }
	return policy
}

// withRetries calls fn and retries it on failure, printing a message before each retry.
func (q *acquirer) withRetries(ctx context.Context, want *pb.Transfer, retries func(*client.Error) bool, fn func() error) error {
	why := ""
	policy := retryPolicy(want, retries)
	policy.Waiting = func(cause error, delay time.Duration) {
		refusal := cli.Describe(cause)
		why = cli.Printable(refusal.GetMessage()) + " [" + refusal.GetCode() + "]"
		q.note(fmt.Sprintf("%s: %s, retrying in %s", progress.Name(want), why, cli.ShortDuration(delay)))
	}
	err := retry.Do(ctx, policy, fn)
	if policy.Retryable(err) && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return withReason(err, want, why)
}

// InspectWhileBusy inspects a transfer's source, retrying while the server is busy. It calls note before each retry.
func InspectWhileBusy(
	ctx context.Context, s *session.Session, want *pb.Transfer, req *pb.InspectSourceRequest, note func(line string),
) (found *pb.InspectSourceResponse, err error) {
	q := acquirer{session: s, note: note}
	name := place.FileName(want.GetSource().GetUrl()) // omit the query string from messages
	named := &pb.Transfer{Destination: &pb.Endpoint{Url: name}, Retries: want.Retries}
	err = q.withRetries(ctx, named, isBusy, func() (err error) {
		found, err = s.InspectSource(ctx, want, req)
		return err
	})
	return found, err
}

func isTemporary(e *client.Error) bool { return errcode.Code(e.Code).Retryable() }

// isUnreachable reports whether err is a temporary error or a DNS error. err may be nil.
func isUnreachable(err error) bool {
	code := errcode.Code(client.CodeOf(err))
	return code.Retryable() || code == errcode.DNS
}

func isBusy(e *client.Error) bool { return e.Busy }

// whileBusy invokes call, retrying while the source or destination server is busy.
func (q *acquirer) whileBusy(ctx context.Context, want *pb.Transfer, call func() (*pb.Transfer, error)) (t *pb.Transfer, err error) {
	err = q.withRetries(ctx, want, isBusy, func() (err error) {
		t, err = call()
		q.mustJoin = q.mustJoin || t.GetDeferJoin()
		return err
	})
	if t.GetSourceNotAsked() {
		t.SourceNotAsked = nil // the command may still check the source; see [WithNotAsked]
	}
	return t, err
}
