package submit

import (
	"context"
	"errors"
	"fmt"
	"strings"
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
	policy := retry.Policy{Retries: int(retriesOf(want))}
	var refusal *client.Error
	policy.Retryable = func(err error) bool { return errors.As(err, &refusal) && retries(refusal) }
	policy.Backoff = func(failures int) time.Duration { return max(retry.LikeTransfer(failures), refusal.RetryAfter) }
	return policy
}

// retriesOf returns the retry limit of a request.
func retriesOf(want *pb.Transfer) int32 {
	if want.Retries == nil {
		return request.DefaultRetries
	}
	return want.GetRetries()
}

// withRetries calls fn and retries it on failure, printing a message before each retry.
func (q *ensurer) withRetries(ctx context.Context, want *pb.Transfer, retries func(*client.Error) bool, fn func() error) error {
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
	q := ensurer{session: s, note: note}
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

// isDown reports whether a request failed because its source or destination is unavailable for a reason that may be
// temporary. An error that names no field concerns the node itself or its state store.
func isDown(e *client.Error) bool {
	area, _, _ := strings.Cut(e.Code, ".")
	ofNetwork := area == "net" || area == "http"
	ofServer := ofNetwork || e.Code == string(errcode.StoreUnavailable)
	return ofServer && e.Field != "" && WorthRetrying(e)
}

// retriesAfter reports whether a request is sent again after e. A detached command does not wait for a bucket, because
// the node queues the transfer if that can help.
func (q *ensurer) retriesAfter(e *client.Error) bool {
	leavesBucket := q.options.GetDetached() && e.Code == string(errcode.StoreUnavailable)
	return e.Busy || (isDown(e) && !leavesBucket && !q.outage.outlastedRetries())
}

// whileUnavailable calls fn, and retries it as [ensurer.retriesAfter] says.
func (q *ensurer) whileUnavailable(ctx context.Context, want *pb.Transfer, fn func() error) error {
	err := q.withRetries(ctx, want, q.retriesAfter, fn)
	e, failed := errors.AsType[*client.Error](err)
	q.outage.record(failed && isDown(e))
	return err
}

// sharedOutage is a circuit breaker shared by the files in a list. Once one file exhausts its retries on an unavailable
// server, the others fail fast, so that a long list still finishes. It is safe for concurrent use. A nil *sharedOutage
// never trips.
type sharedOutage struct{ exhausted atomic.Bool }

func (o *sharedOutage) outlastedRetries() bool { return o != nil && o.exhausted.Load() }

// record notes whether the last call failed because of an outage.
func (o *sharedOutage) record(failed bool) {
	if o != nil {
		o.exhausted.Store(failed)
	}
}
