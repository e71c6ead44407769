package submit

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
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

// InspectWithRetries inspects a transfer's source, retrying while the server is busy and, if unavailable is set, after
// other temporary errors. It calls note before each retry.
func InspectWithRetries(
	ctx context.Context, s *session.Session, want *pb.Transfer, req *pb.InspectSourceRequest, unavailable bool, note func(line string),
) (found *pb.InspectSourceResponse, err error) {
	q := acquirer{session: s, note: note}
	name := place.FileName(want.GetSource().GetUrl()) // omit the query string from messages
	named := &pb.Transfer{Destination: &pb.Endpoint{Url: name}, Retries: want.Retries}
	retries := func(e *client.Error) bool { return e.Busy || (unavailable && WorthRetrying(e)) }
	err = q.withRetries(ctx, named, retries, func() (err error) {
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

// WorthRetrying reports whether a command should retry after an error that occurs before its job is created.
func WorthRetrying(e *client.Error) bool {
	return errcode.WorthRetrying(errcode.Code(e.Code), errcode.Reason(e.Reason))
}

// isBucketDown reports whether a bucket or disk is unavailable for a reason that may be temporary.
func isBucketDown(e *client.Error) bool {
	return e.Code == string(errcode.StoreUnavailable) && WorthRetrying(e)
}

// whileUnavailable calls fn and retries it while a bucket is busy. Unless the command is detached, it also retries
// while the bucket is down.
func (q *acquirer) whileUnavailable(ctx context.Context, want *pb.Transfer, isDown func(*client.Error) bool, fn func() error) error {
	retries := func(e *client.Error) bool {
		return e.Busy || (isDown(e) && !q.detached && !q.outage.outlastedRetries())
	}
	err := q.withRetries(ctx, want, retries, fn)
	e, failed := errors.AsType[*client.Error](err)
	q.outage.record(failed && isDown(e))
	return err
}

// sharedOutage is a circuit breaker shared by the files in a list. Once one file exhausts its retries on an unavailable
// bucket, the others fail fast, so that a long list still finishes. It is safe for concurrent use. A nil *sharedOutage
// never trips.
type sharedOutage struct{ exhausted atomic.Bool }

func (o *sharedOutage) outlastedRetries() bool { return o != nil && o.exhausted.Load() }

// record notes whether the last call failed because of an outage.
func (o *sharedOutage) record(failed bool) {
	if o != nil {
		o.exhausted.Store(failed)
	}
}

// submitWithRetries invokes call to create or replace the transfer want, retrying as [acquirer.whileUnavailable] does.
func (q *acquirer) submitWithRetries(ctx context.Context, want *pb.Transfer, call func() (*pb.Transfer, error)) (t *pb.Transfer, err error) {
	// Treat an error as a bucket outage only if it names a field of the request. Otherwise it is the node's own state
	// store that is unavailable.
	isDown := func(e *client.Error) bool { return isBucketDown(e) && e.Field != "" }
	err = q.whileUnavailable(ctx, want, isDown, func() (err error) {
		t, err = call()
		q.mustJoin = q.mustJoin || t.GetDeferJoin()
		return err
	})
	if t.GetSourceNotAsked() {
		t.SourceNotAsked = nil // the command may still check the source; see [WithNotAsked]
	}
	return t, err
}

// verifyWithRetries is like [verifyResult], but retries as [acquirer.whileUnavailable] does.
func (q *acquirer) verifyWithRetries(ctx context.Context, t, want *pb.Transfer) (inPlace bool, err error) {
	err = q.whileUnavailable(ctx, want, isBucketDown, func() (err error) {
		inPlace, err = verifyResult(ctx, q.session, t, want)
		return err
	})
	return inPlace, err
}
