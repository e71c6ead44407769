package filework

import (
	"context"
	"errors"
	"slices"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/transfer/errcode"
)

const (
	// restartDelay is the base delay before a changed or corrupt file is read again.
	restartDelay = 50 * time.Millisecond
	// probeStreak is the number of consecutive file failures that triggers a check of whether the servers are
	// reachable.
	probeStreak = 16
)

// errFilesFailed indicates that some files failed in a pass even though their servers are available.
var errFilesFailed = errors.New("some files failed")

// rounds processes items in repeated passes until all are finished. Each pass retries the items that failed with a
// temporary error in the previous one. There is a single backoff delay per pass, so many failing files take barely
// longer than one.
func (r *run) rounds(ctx context.Context, items []*Item) error {
	policy := retry.Policy{
		Retries:   r.Retries,
		Retryable: func(err error) bool { return errors.Is(err, errFilesFailed) },
		Backoff:   r.Backoff,
	}
	if r.Backoff == nil {
		policy.Backoff = func(int) time.Duration { return 0 }
	} else if r.Waiting != nil {
		policy.Waiting = func(error, time.Duration) { r.Waiting(items[0].path, items[0].failure) }
	}
	err := retry.Do(ctx, policy, func() error {
		if err := r.round(ctx, items); err != nil {
			return err
		}
		items = slices.DeleteFunc(items, func(it *Item) bool { return it.finished })
		switch {
		case len(items) == 0:
			return nil
		case r.pool.IsOutage(ctx):
			return items[0].failure
		}
		return errFilesFailed
	})
	if !errors.Is(err, errFilesFailed) {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for _, it := range items {
		r.finish(it, it.failure)
	}
	return nil
}

// try attempts an item. It finishes the item, defers it to the next round, or returns an error that stops the run.
func (r *run) try(ctx context.Context, it *Item) error {
	restarts := retry.Policy{Retries: errcode.MaxRestarts, Retryable: startsOver, Backoff: restartBackoff}
	err := retry.Do(ctx, restarts, func() error {
		defer it.Disconnect()
		err := r.Attempt(ctx, it)
		if err != nil && startsOver(err) {
			it.held = nil
		}
		return err
	})
	if err == nil {
		it.noteStranded(ctx, nil, true)
		r.streak.Store(0)
		r.finish(it, nil)
		return nil
	}
	if stop, ok := errors.AsType[stopError](err); ok {
		return stop.error
	}
	e := backend.AsError(err)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case stopsAll(e):
		return e
	case e.Code.Class() == errcode.Transient:
		it.noteStranded(ctx, e, false)
		return r.postpone(ctx, it, e)
	}
	it.noteStranded(ctx, e, true)
	r.finish(it, e)
	return nil
}

func stopsAll(e *errcode.Error) bool { return filetree.ConcernsAll(e) || e.RetryAfter > 0 }

// startsOver reports whether the file must be read again from the start, because err shows that it changed or was
// corrupt.
func startsOver(err error) bool {
	e := backend.AsError(err)
	badContent := e.Code.Class() == errcode.Restart || e.Code == errcode.Mismatch
	stops := IsStop(err) || stopsAll(e)
	return badContent && !stops
}

func restartBackoff(failures int) time.Duration {
	restarts := failures - 1
	return restartDelay * time.Duration(restarts*restarts)
}

// postpone defers an item to the next round of retries. If a server is unavailable, it returns the error instead,
// because the remaining items would fail too.
func (r *run) postpone(ctx context.Context, it *Item, e *errcode.Error) error {
	suspect := r.streak.Add(1)%probeStreak == 0 || !r.pool.LoggedIn.Load()
	if suspect && r.pool.IsOutage(ctx) {
		return e
	}
	it.failure = e
	if r.Final != nil && r.Final(e) {
		r.finish(it, e)
	}
	return nil
}
