package syncio

import (
	"context"

	"godwit/internal/outflow"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Hooks lets the caller control and observe the execution of a batch of entries. All fields are optional. An error from
// a hook stops the batch.
type Hooks struct {
	// Concurrency is the maximum number of entries that use connections concurrently; 0 means [Syncer.Concurrency].
	// Additional entries may be waiting for a local disk.
	Concurrency int
	// Memory provides buffers for small files. A file that it cannot buffer is left to the caller, like a large file.
	// By default, the call uses its own buffer pool.
	Memory filecopy.Memory
	// Resumed is true if an earlier call with these entries may have been interrupted.
	Resumed bool
	// Grace is a context that is canceled some time after the call's own context. Until then, in-flight requests that
	// publish files to an outbox are allowed to complete.
	Grace context.Context
	// Connection is called to acquire a connection slot before an entry makes any requests. It may block.
	Connection func(ctx context.Context) (release func(), err error)
	// Guard is called before each attempt to change the destination, and may block.
	Guard Guard
	// Transferred is called concurrently after each read of content. It may block to limit the rate.
	Transferred func(ctx context.Context, n int) error
	// Outflow holds one meter per entry, which counts the bytes sent.
	Outflow []outflow.Meter
	// Waiting is called before the delay that precedes a retry of failed entries. It receives the path and error of one
	// of them.
	Waiting WaitFunc
	// Unshared is [filework.Work.Unshared].
	Unshared func()
	// Done is called when entry i is finished and its result is durable. Large is called instead for an entry that the
	// caller must copy; see [Syncer.Finish]. Calls are serialized.
	Done, Large func(i int, e plan.Entry)
}

// A WaitFunc receives the path of a file or folder that will be retried, and the cause.
type WaitFunc = func(path string, err *errcode.Error)

// action makes one attempt at an entry.
type action func(ctx context.Context) error

// execute processes the entries accepted by selects and updates them in place. It calls begin once per entry, with the
// entry's index and a working copy that the attempts modify.
func (s *Syncer) execute(
	ctx context.Context, entries []plan.Entry, hooks Hooks, selects func(*plan.Entry) bool, begin func(int, *plan.Entry, *attempt) action,
) error {
	type selected struct {
		index   int
		entry   plan.Entry
		attempt attempt
		action  action
	}
	var all []*selected
	var paths []string
	for i := range entries {
		if e := &entries[i]; selects(e) {
			one := &selected{index: i, entry: *e}
			one.entry.Unrecorded = e.Unrecorded || hooks.Resumed
			one.attempt = attempt{listed: e.Source, listedDestination: e.Destination, maybeWritten: hooks.Resumed}
			one.action = begin(i, &one.entry, &one.attempt)
			all = append(all, one)
			paths = append(paths, e.Path)
		}
	}
	work := filework.Work{
		Concurrency: hooks.Concurrency,
		Connection:  hooks.Connection,
		Retries:     s.spec.Template.Retries,
		Backoff:     s.Backoff,
		Waiting:     hooks.Waiting,
		Unshared:    hooks.Unshared,
	}
	work.Attempt = func(ctx context.Context, it *filework.Item) error {
		one := all[it.Index]
		one.attempt.item = it
		if hooks.Outflow != nil {
			ctx = outflow.WithMeter(ctx, &hooks.Outflow[one.index])
		}
		err := one.action(ctx)
		if err == nil || filework.IsStop(err) {
			return err
		}
		one.attempt.maybeWritten = true
		if backend.IsTransient(err) && s.spec.AfterFailure().Submission.Delayed {
			s.learned.delayed.Store(true)
		}
		return s.explainRefusal(backend.AsError(err))
	}
	work.Done = func(it *filework.Item, failure *errcode.Error) {
		one := all[it.Index]
		result := s.result(one.entry, one.attempt.listed, failure)
		result.ConfirmListedSize()
		entries[one.index] = result
		report := hooks.Done
		if result.Action != plan.NoAction {
			report = hooks.Large
		}
		if report != nil {
			report(one.index, result)
		}
	}
	return s.pool.Run(hooks.Guard.fence(ctx), paths, work)
}

// Guard is called before each attempt to change the source or destination, and may block. If it returns an error, the
// operation stops. A nil Guard allows everything.
type Guard func(ctx context.Context) error

func (g Guard) check(ctx context.Context) error {
	if g == nil {
		return nil
	}
	return filework.Stop(g(ctx))
}

// fence returns a context that makes the backends call g before each change, so that g can block or reject the change.
func (g Guard) fence(ctx context.Context) context.Context {
	return storage.WithPrecondition(ctx, func() error { return g.check(ctx) })
}
