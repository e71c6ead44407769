package syncactor

import (
	"context"
	"iter"
	"slices"
	"time"

	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// This file creates the events that announce moved files, and checks whether they have been delivered.

const (
	// announceRetry is the delay before retrying when a move's events could not be created.
	announceRetry = 10 * time.Second
	// tryTimeout limits the time spent requesting task retries, so that unreachable tasks do not delay a run.
	tryTimeout = 10 * time.Second
	// confirmTimeout limits the time spent verifying one page of copies, so that an unresponsive server cannot keep a
	// run from finishing.
	confirmTimeout = 2 * time.Minute
)

// announce creates the events that report newly copied files and returns how many there are. It retries until ctx is
// done, because the source files may already have been removed.
func (w *worker) announce(ctx context.Context, arrivals *syncs.Announcement, table plan.Table) int {
	for {
		events, err := w.createEvents(ctx, arrivals, table)
		if err == nil {
			return events
		}
		w.warn(ctx, "failed to announce files, will retry", backend.AsError(err))
		if retry.Sleep(ctx, announceRetry) != nil {
			return 0
		}
	}
}

// createEvents makes a single attempt to create the events for announce. Files on a missing page of the plan are still
// included in the events' counts.
func (w *worker) createEvents(ctx context.Context, arrivals *syncs.Announcement, table plan.Table) (events int, _ error) {
	for event, err := range arrivals.Events(w.arrivals(ctx, table, arrivals.After())) {
		if err == nil {
			err = w.createTask(ctx, &event)
		}
		if err != nil && !record.IsUnreadable(backend.AsError(err)) { // unreadable implies that the task exists
			return 0, err
		}
		events++
	}
	return events, nil
}

// createTasks creates the given tasks and logs any failures.
func (w *worker) createTasks(ctx context.Context, tasks ...task.State) {
	for _, t := range tasks {
		if err := w.createTask(ctx, &t); err != nil {
			w.warn(ctx, "failed to create task", backend.AsError(err))
		}
	}
}

func (w *worker) createTask(ctx context.Context, state *task.State) error {
	return groups.TaskCreator{Config: w.cfg.Config.Config, Cluster: w.cfg.Cluster}.Create(ctx, state, w.flush)
}

// arrivals yields the pages of table that may list newly copied files whose paths sort after the given path.
func (w *worker) arrivals(ctx context.Context, table plan.Table, after string) iter.Seq2[[]plan.Entry, error] {
	table = slices.DeleteFunc(slices.Clone(table), func(ref plan.PageRef) bool { return ref.Counts.Arrived == 0 })
	lost := func(err error) { w.warn(ctx, "failed to announce files", backend.StoreError(err)) }
	return w.pages.Index(ctx, table, after, lost)
}

func (w *worker) findEventEnd(ctx context.Context, c *syncs.FindEventEnd) (syncs.Result, *errcode.Error) {
	last, err := w.cfg.FromPages(ctx, func() (string, error) {
		return plan.EventEnd(c.Run, w.arrivals(ctx, c.Table, c.After))
	})
	return syncs.EventEndFound{Last: last}, err
}

// checkEvents finds the first event that is not delivered yet.
func (w *worker) checkEvents(ctx context.Context, c *syncs.CheckEvents) syncs.EventsChecked {
	if c.TryAgain != "" {
		_ = groups.TryTaskAgain(ctx, w.cfg.Cluster, c.TryAgain) // the task is still retried on its own schedule
	}
	for _, series := range c.Events {
		for open := range w.openEvents(ctx, series) {
			return open
		}
	}
	return syncs.EventsChecked{}
}

func (w *worker) tryEvents(ctx context.Context, c *syncs.TryEvents) (tried syncs.EventsTried) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	for _, series := range c.Events {
		ended := true
		for event := range w.openEvents(ctx, series) {
			ended = false
			_ = groups.TryTaskAgain(ctx, w.cfg.Cluster, event.Open) // the next run tries again
		}
		if ended {
			tried.Ended = append(tried.Ended, series)
		}
	}
	return tried
}

// openEvents yields the tasks in a series that are unfinished or failed to deliver files. An unreachable task counts as
// unfinished and stops the iteration. An unreadable task is skipped, since it can never be delivered.
func (w *worker) openEvents(ctx context.Context, series syncs.EventSeries) iter.Seq[syncs.EventsChecked] {
	return func(yield func(syncs.EventsChecked) bool) {
		for part := series.Part; ; part++ {
			event := syncs.EventsChecked{Open: syncs.EventID(series.First, part)}
			state, err := groups.ReadTask(ctx, w.cfg.Cluster, event.Open)
			if errcode.Has(err, errcode.TaskNotFound) {
				return
			}
			if err != nil && record.IsUnreadable(backend.AsError(err)) {
				continue
			}
			if state.Phase == task.PhasePending {
				event.NextAttempt = state.NotBefore
			}
			canceled := state.Err != nil && state.Err.Code == errcode.TaskCanceled
			event.Failed = state.Phase == task.PhaseDeadLetter && !canceled && series.NamesFiles
			open := event.Failed || !state.Phase.Ended()
			if (open && !yield(event)) || err != nil {
				return
			}
		}
	}
}

func (w *worker) confirmArrivals(ctx context.Context, c *syncs.ConfirmArrivals) (syncs.Result, *errcode.Error) {
	var table plan.Table
	err := w.cfg.UsePages(ctx, func() (err error) {
		check := copyCheck{worker: w, Confirmation: c.Confirmation, syncer: w.reachDestination(ctx, c)}
		var refs []plan.PageRef
		changed := false
		for ref, err := range w.pages.Refs(ctx, c.Table, pages.Query{}) {
			if err != nil {
				return err
			}
			settled, err := check.settle(ctx, ref)
			if err != nil {
				return err
			}
			changed = changed || settled.Name != ref.Name
			refs = append(refs, settled)
		}
		table = c.Table
		if changed {
			table, err = w.pages.Append(ctx, c.Pass.Run.Number, nil, refs...)
		}
		return err
	})
	return syncs.ArrivalsConfirmed{Table: table}, err
}

// reachDestination returns a Syncer for verifying files at the destination. It returns nil if no Syncer can be created
// or the destination's disk is unmounted.
func (w *worker) reachDestination(ctx context.Context, c *syncs.ConfirmArrivals) *syncio.Syncer {
	if c.Unmounted {
		return nil
	}
	syncer, err := w.cfg.NewSyncer(c.Spec, c.Rules())
	if err != nil {
		w.warn(ctx, "failed to verify copied files", backend.AsError(err))
		return nil
	}
	syncer.Mounts().AwaitRoots(ctx)
	if err := syncer.Mounts().CheckStillMounted(c.Pass.Run.Mounts); err != nil && err.Code == errcode.DestUnmounted {
		return nil
	}
	return syncer
}

// copyCheck verifies the files that a sync run copied, in a single pass.
type copyCheck struct {
	*worker
	plan.Confirmation
	// syncer is nil if the destination cannot be checked.
	syncer *syncio.Syncer
}

// settle checks that the files listed as copied in a page of the plan are at the destination, and stores a new page if
// any entry changes as a result. It returns a reference to the new page, or ref if nothing changed.
func (c *copyCheck) settle(ctx context.Context, ref plan.PageRef) (plan.PageRef, error) {
	if ref.Counts.Arrived == 0 || ref.Last <= c.After {
		return ref, nil
	}
	entries, err := c.pages.Get(ctx, ref)
	if pages.IsLost(err) { // announce reports it
		return ref, nil
	}
	if err != nil {
		return ref, err
	}
	changed := false
	for i, state := range c.look(ctx, entries) {
		if e := &entries[i]; c.Covers(e) && c.Decide(e, state) {
			changed = true
		}
	}
	if !changed {
		return ref, nil
	}
	return c.pages.Put(ctx, c.Run, entries)
}

func (c *copyCheck) look(ctx context.Context, entries []plan.Entry) []plan.CopyState {
	if c.syncer == nil {
		return make([]plan.CopyState, len(entries))
	}
	limited, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	states, err := c.syncer.LookAtCopies(limited, entries, c.Covers)
	if err != nil {
		panics.Raise(err)
		c.warn(ctx, "failed to verify copied files", backend.AsError(err))
		c.syncer = nil
	}
	return states
}
