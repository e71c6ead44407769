package task

import (
	"time"

	"godwit/transfer/errcode"
)

// planAttempts is the number of attempts after which a task is abandoned. execPlanAttempts is used instead for tasks
// that run a command, which is more expensive than a request.
const (
	planAttempts     = 10
	execPlanAttempts = 5
)

// maxRetryAfter is the limit for a receiver's Retry-After.
const maxRetryAfter = 24 * time.Hour

// jitter is the fraction by which a backoff is randomly varied, so that tasks that failed in the same outage do not
// retry at the same time.
const jitter = 0.1

// backoffs lists the delay before each attempt. It follows the schedule suggested by the Standard Webhooks
// specification, which spans 75.5 hours.
var backoffs = [planAttempts]time.Duration{
	0, 5 * time.Second, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour,
	5 * time.Hour, 10 * time.Hour, 14 * time.Hour, 20 * time.Hour, 24 * time.Hour,
}

// maxAttempts returns the number of attempts after which a task of this kind is abandoned.
func (k Kind) maxAttempts() int {
	if k == Exec {
		return execPlanAttempts
	}
	return planAttempts
}

// recordsStart reports whether an attempt must be persisted before it starts. This is true for commands, so that a
// command that crashes its node is not repeated forever. Repeating an HTTP request is harmless, so other tasks skip the
// write.
func (k Kind) recordsStart() bool { return k == Exec }

// backoff returns the delay after the given number of failed attempts. A receiver can ask for a longer delay, up to a
// day. It cannot ask for a shorter one, because the attempts might then run out before it recovers.
func backoff(failed int, asked time.Duration, random float64) time.Duration {
	wait := backoffs[min(failed, planAttempts-1)]
	wait += time.Duration((2*random - 1) * jitter * float64(wait))
	return max(wait, min(asked, maxRetryAfter))
}

// isPermanent reports whether retrying is pointless: the receiver asked for no more deliveries, or the transfer can
// never be created. All other failures are retried, even those that are permanent for a transfer, because certificates,
// DNS names and receivers are usually fixed within hours.
func isPermanent(k Kind, err *errcode.Error) bool {
	switch {
	case err.Code == errcode.WebhookGone:
		return true
	case k == Submit && err.Code.Class() == errcode.Refused:
		// Quota and DestBusy errors are temporary, because they go away when other transfers finish.
		return err.Code != errcode.Quota && err.Code != errcode.DestBusy
	}
	return false
}
