package errcode

import (
	"testing"
	"time"
)

func TestRetryPolicyNext(t *testing.T) {
	const day = 24 * time.Hour
	longRetry := RetryPolicy{Retries: 10, For: 14 * day}
	refused := &Error{Code: Connect}
	for name, c := range map[string]struct {
		rule     RetryPolicy
		err      *Error
		failures int
		away     time.Duration
		step     Step
		delay    time.Duration
	}{
		"no patience, last retry":    {RetryPolicy{Retries: 10}, refused, 10, time.Hour, TryAgain, 150 * time.Second},
		"no patience, one more":      {RetryPolicy{Retries: 10}, refused, 11, 0, GiveUp, 0},
		"no patience, certificate":   {RetryPolicy{Retries: 10}, &Error{Code: TLSVerify}, 1, 0, GiveUp, 0},
		"quick attempts are closer":  {longRetry, refused, 10, time.Minute, TryAgain, 50 * time.Second},
		"others would still try":     {longRetry, refused, 11, 4 * time.Minute, TryAgain, 50 * time.Second},
		"few attempts":               {longRetry, refused, 2, 10 * time.Minute, KeepWaiting, time.Second},
		"first hour":                 {longRetry, refused, 20, 59 * time.Minute, KeepWaiting, 50 * time.Second},
		"later":                      {longRetry, refused, 80, time.Hour, KeepWaiting, 9 * time.Minute},
		"last attempt at the end":    {longRetry, refused, 2000, 14*day - time.Second, KeepWaiting, time.Second},
		"deadline":                   {longRetry, refused, 2000, 14 * day, GiveUp, 0},
		"retries outlast patience":   {RetryPolicy{Retries: 10, For: time.Second}, refused, 5, time.Minute, TryAgain, 8 * time.Second},
		"certificate":                {longRetry, &Error{Code: TLSVerify}, 1, 0, KeepWaiting, 500 * time.Millisecond},
		"the server names the delay": {longRetry, &Error{Code: StatusRetry, RetryAfter: time.Hour}, 20, 2 * time.Hour, KeepWaiting, time.Hour},
		"not the network's doing":    {longRetry, &Error{Code: Range}, 11, time.Minute, GiveUp, 0},
	} {
		since := time.Unix(1e9, 0)
		step, delay := c.rule.Next(Streak{Failures: c.failures, Since: since, Err: c.err}, since.Add(c.away), 0.5)
		if step != c.step || delay != c.delay {
			t.Errorf("%s: step %d after %s, want %d after %s", name, step, delay, c.step, c.delay)
		}
	}
}

func TestNewWorkNeedsALogin(t *testing.T) {
	longRetry := RetryPolicy{For: time.Hour}
	wrongClock := &Error{Code: StoreDenied, Reason: WrongClock}
	if !longRetry.Accepts(wrongClock) || (RetryPolicy{Retries: 10}).Accepts(wrongClock) {
		t.Error("only a job with a retry period must wait for a correct clock")
	}
	if longRetry.Accepts(&Error{Code: StoreDenied, Reason: Lapsed}) {
		t.Error("new work is accepted with expired keys")
	}
	if longRetry.Accepts(&Error{Code: StoreDenied, Reason: MaybeLapsed}) {
		t.Error("new work is accepted with a rejected login")
	}
	if !longRetry.Accepts(&Error{Code: TLSVerify}) {
		t.Error("new work is refused behind a portal")
	}
}

func TestRetryPolicyAccepts(t *testing.T) {
	for _, c := range []struct {
		err                 Error
		interceptable, want bool
	}{
		{err: Error{Code: Status, Status: 511}, want: true},
		{err: Error{Code: DestUnmounted}, want: true},
		{err: Error{Code: SourceUnmounted}, want: true},
		{err: Error{Code: DNS}, want: true},
		{err: Error{Code: WebPage}},
		{err: Error{Code: WebPage}, interceptable: true, want: true},
		{err: Error{Code: Status, Status: 200}, interceptable: true, want: true},
		{err: Error{Code: Status, Status: 401}, interceptable: true},
		{err: Error{Code: Status, Status: 404}, interceptable: true},
		{err: Error{Code: Login}, interceptable: true},
		{err: Error{Code: ProxyAuth, Status: 407}, interceptable: true},
		{err: Error{Code: HostKey}},
		{err: Error{Code: StoreInvalid, Status: 302}, interceptable: true, want: true},
		{err: Error{Code: StoreInvalid, Status: 302}},
		{err: Error{Code: StoreInvalid}, interceptable: true},
		{err: Error{Code: StoreDenied}},
		{err: Error{Code: StoreDenied, Reason: Lapsed}, want: true},
		{err: Error{Code: UploadTooLarge}},
	} {
		if got := (RetryPolicy{For: time.Hour, Interceptable: c.interceptable}).Outlasts(&c.err); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
