package mirror

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"syscall"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	// attempts is how many times an entry is attempted if its errors are temporary.
	attempts   = 4
	retryDelay = 50 * time.Millisecond
	// maxStreak is how many entries in a row may use up their attempts before the page stops.
	maxStreak = 16
	// probeName is the name of a nonexistent file, which isOutage looks up to test whether a server
	// responds.
	probeName = ".godwit-probe-absent"
)

// StopsRun reports whether the error of a listing or a page should stop the whole run. That is the
// case for a temporary error and for a refused login or connection, which may be gone when the run
// is resumed.
func StopsRun(err *errcode.Error) bool { return err.Code.Retryable() || concernsAll(err) }

// concernsAll reports whether every other file would fail in the same way.
func concernsAll(e *errcode.Error) bool {
	switch e.Code {
	case errcode.StoreFull, errcode.Login, errcode.ProxyAuth, errcode.HostKey, errcode.SSHAlgorithm, errcode.Network, errcode.TLSVerify, errcode.Egress, errcode.DNS,
		errcode.RemoteNotFound, errcode.RemoteOutside, errcode.RemoteReadOnly, errcode.RemoteSecret, errcode.HubDenied, errcode.HubNotFound:
		return true
	case errcode.StoreDenied: // the credentials are refused, not only the access to one file
		return errors.Is(e, syscall.EROFS) || !errors.Is(e, storage.ErrNotPermitted) && !errors.Is(e, fs.ErrPermission)
	}
	return e.Status == http.StatusUnauthorized || e.Status == http.StatusTooManyRequests || e.Status == http.StatusInsufficientStorage
}

// stopError wraps an error that stops the page whatever its code is.
type stopError struct{ error }

// stopping marks an error, which may be nil, as one that stops the page.
func stopping(err error) error {
	if err == nil {
		return nil
	}
	return stopError{err}
}

// try executes an action, and retries it after temporary errors. If the action keeps failing, try
// fails the entry or returns an error that stops the page.
func (t *task) try(ctx context.Context, action func(*task, context.Context) error) error {
	for attempt := 1; ; attempt++ {
		err := action(t, ctx)
		t.disconnect()
		if err == nil {
			t.streak.Store(0)
			return nil
		}
		if stop, ok := errors.AsType[stopError](err); ok {
			return stop.error
		}
		e := backend.AsError(err)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case concernsAll(e), e.RetryAfter > 0:
			return e
		case e.Code.Class() == errcode.Transient && attempt == attempts && t.isOutage(ctx):
			return e
		case !e.Code.Retryable() && e.Code != errcode.Mismatch, attempt == attempts:
			t.Fail(e)
			return nil
		}
		t.doubt = true
		select {
		case <-time.After(retryDelay * time.Duration((attempt-1)*(attempt-1))):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// isOutage reports whether an entry keeps failing because a server is unavailable, as opposed to a
// problem with that one file. A file that always fails must not block the run forever.
func (t *task) isOutage(ctx context.Context) bool {
	if t.streak.Add(1) > maxStreak {
		return true
	}
	for _, x := range []*end{t.source, t.destination} {
		if _, err := x.stat(ctx, probeName); err != nil && StopsRun(backend.AsError(err)) {
			return true
		}
	}
	return false
}
