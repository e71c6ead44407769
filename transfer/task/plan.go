package task

import (
	"time"

	"godwit/transfer/errcode"
)

// planAttempts is the number of attempts in a plan, the series of attempts after which a task is
// abandoned. execPlanAttempts is that number for commands, which cost more than requests.
const (
	planAttempts     = 10
	execPlanAttempts = 5
)

// maxRetryAfter is the limit for a receiver's Retry-After.
const maxRetryAfter = 24 * time.Hour

// jitter is the random part of a backoff, so that tasks that failed in the same outage do not
// retry at the same time.
const jitter = 0.1

// backoffs are the delays before each attempt, the schedule that Standard Webhooks suggests: 75.5
// hours in total.
var backoffs = [planAttempts]time.Duration{
	0, 5 * time.Second, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour,
	5 * time.Hour, 10 * time.Hour, 14 * time.Hour, 20 * time.Hour, 24 * time.Hour,
}

// maxAttempts returns the number of attempts in a plan for this kind of task.
func (k Kind) maxAttempts() int {
	if k == Exec {
		return execPlanAttempts
	}
	return planAttempts
}

// recordsStart reports whether attempts are recorded before they start. That is the case for
// commands, because a command that crashes its node must not be repeated forever. A repeated
// request is harmless and needs no write.
func (k Kind) recordsStart() bool { return k == Exec }

// backoff returns the delay after the given number of failed attempts. A receiver can request a
// longer delay, up to a day. It cannot request a shorter delay, which would use up the attempts
// before the receiver is repaired.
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
		// These two errors clear when other transfers finish.
		return err.Code != errcode.Quota && err.Code != errcode.DestBusy
	}
	return false
}
