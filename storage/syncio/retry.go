package syncio

import (
	"context"
	"errors"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

const (
	// restartDelay is the unit of the short waits before a changed or damaged file is read again.
	restartDelay = 50 * time.Millisecond
	// probeStreak is how many entries in a row may fail before the servers are probed.
	probeStreak = 16
	// probeName is the name of a nonexistent file, which isOutage looks up to test whether a server
	// responds.
	probeName = ".godwit-probe-absent"
)

// retry executes tasks in rounds until each has ended. A round repeats the tasks that have failed
// with a temporary error in the round before. All of them share one wait, so that a page with many
// failing files takes hardly longer than a page with one.
func (p *page) retry(ctx context.Context, tasks []*task, action func(*task, context.Context) error) error {
	for failures := 1; ; failures++ {
		if err := p.round(ctx, tasks, action); err != nil {
			return err
		}
		var failed []*task
		for _, t := range tasks {
			if t.failure != nil {
				failed = append(failed, t)
			}
		}
		switch {
		case len(failed) == 0:
			return nil
		case p.isOutage(ctx):
			return failed[0].failure
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !errcode.Retry(errcode.Transient, failures, p.spec.Template.Retries):
			for _, t := range failed {
				t.Fail(t.failure)
				t.report()
			}
			return nil
		}
		if err := p.pause(ctx, failures, failed[0]); err != nil {
			return err
		}
		tasks = failed
	}
}

// pause waits between two rounds. The task is one of those that have failed.
func (p *page) pause(ctx context.Context, failures int, t *task) error {
	if p.Backoff == nil {
		return nil
	}
	if p.hooks.Waiting != nil {
		p.hooks.Waiting(t.Path, t.failure)
	}
	return retry.Sleep(ctx, p.Backoff(failures))
}

// try executes an action. It ends the entry, leaves a temporary error in t.failure, or returns an
// error that stops the page.
func (t *task) try(ctx context.Context, action func(*task, context.Context) error) error {
	t.failure = nil
	for restarts := 0; ; restarts++ {
		copies := t.Action == syncs.Copy
		err := t.keepingAttributes(t.shared(ctx), action)
		t.disconnect()
		if err == nil {
			if copies && t.Action == syncs.NoAction && t.Outcome != syncs.Failed {
				t.hasCopied.Store(true)
			}
			t.noteStranded(ctx, nil, true)
			t.streak.Store(0)
			t.confirmKey(ctx)
			return nil
		}
		if stop, ok := errors.AsType[stopError](err); ok {
			return stop.error
		}
		t.maybeWritten = true
		e := backend.AsError(err)
		startsOver := e.Code.Class() == errcode.Restart || e.Code == errcode.Mismatch
		if startsOver {
			t.held = nil
		}
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case concernsAll(e), e.RetryAfter > 0:
			return t.explainRefusal(e)
		case e.Code.Class() == errcode.Transient:
			t.noteStranded(ctx, e, false)
			return t.postpone(ctx, e)
		case !startsOver, restarts == errcode.MaxRestarts:
			t.noteStranded(ctx, e, true)
			t.Fail(e)
			return nil
		}
		if err := retry.Sleep(ctx, restartDelay*time.Duration(restarts*restarts)); err != nil {
			return err
		}
	}
}

// postpone leaves the task to the next round. It returns the error if a server is unavailable, so
// that the other entries are not attempted in vain.
func (t *task) postpone(ctx context.Context, e *errcode.Error) error {
	suspect := t.streak.Add(1)%probeStreak == 0 || !t.loggedIn.Load()
	if suspect && t.isOutage(ctx) {
		return e
	}
	t.failure = e
	return nil
}

// ConcernsRun reports whether the error with which a large file has failed, after all its retries,
// would fail every other file too.
func (s *Syncer) ConcernsRun(ctx context.Context, err *errcode.Error) bool {
	if err.Code == errcode.StoreDenied && err.Err == nil { // a record does not keep the cause
		return s.isOutage(ctx)
	}
	return concernsAll(err) || (err.Code.Class() == errcode.Transient && s.isOutage(ctx))
}

// isOutage reports whether entries fail because a server is unavailable, as opposed to a problem
// with those files.
func (s *Syncer) isOutage(ctx context.Context) bool {
	for _, x := range []*end{s.source, s.destination} {
		if _, err := x.stat(ctx, probeName); err != nil && StopsRun(backend.AsError(err)) {
			return true
		}
	}
	return false
}
