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

// Hooks connect the work on a page to its caller. All fields are optional. An error of a hook stops
// the page.
type Hooks struct {
	// Concurrency is how many entries use connections at a time; 0 means [Syncer.Concurrency]. More
	// entries may wait for a local disk.
	Concurrency int
	// Memory holds the content of small files. A file that it refuses is left to the caller, like a
	// large one. By default the call has memory of its own.
	Memory filecopy.Memory
	// Resumed reports that an earlier call with these entries may have been interrupted.
	Resumed bool
	// Grace ends some time after the context of the call. Until then, an outbox waits for the answers to requests
	// that publish files.
	Grace context.Context
	// Connection is called before an entry uses connections, and may block.
	Connection func(ctx context.Context) (release func(), err error)
	// Guard is called before each attempt to change the destination, and may block.
	Guard Guard
	// Transferred is called concurrently after each read of content. It may block to limit the rate.
	Transferred func(ctx context.Context, n int) error
	// Outflow has a meter for each entry, which counts the bytes that are sent.
	Outflow []outflow.Meter
	// Waiting is called before the page waits to retry entries, with one of them.
	Waiting WaitFunc
	// Unshared is [filework.Work.Unshared].
	Unshared func()
	// Done is called when entry number i has ended and its result is durable. Large is called instead
	// for an entry that the caller must copy; see [Syncer.Finish]. These calls never overlap.
	Done, Large func(i int, e plan.Entry)
}

// A WaitFunc receives the path of a file or folder that will be retried, and the cause.
type WaitFunc = func(path string, err *errcode.Error)

// action makes one attempt at an entry.
type action func(ctx context.Context) error

// execute works on the entries that selects accepts, and changes them in place. It calls begin once for each
// of them, with its index and the copy of it on which the attempts work.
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
		s.rules.CheckSize(&result, entries[one.index].Synced)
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

// Guard is called before each attempt to change a place, and may block. Its error stops the work. It may be nil.
type Guard func(ctx context.Context) error

func (g Guard) check(ctx context.Context) error {
	if g == nil {
		return nil
	}
	return filework.Stop(g(ctx))
}

// fence returns a context in which the backends call the guard.
func (g Guard) fence(ctx context.Context) context.Context {
	return storage.WithPrecondition(ctx, func() error { return g.check(ctx) })
}
