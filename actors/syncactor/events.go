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

// This file executes the calls that concern the events of a move.

const (
	// announceRetry is the wait after the events of a move could not be created.
	announceRetry = 10 * time.Second
	// tryTimeout limits the requests for extra attempts, so that tasks that cannot be reached do not hold up a run.
	tryTimeout = 10 * time.Second
	// confirmTimeout limits the look at the copies of one page, so that a silent server cannot keep a run
	// from ending.
	confirmTimeout = 2 * time.Minute
)

// announce creates the events for the files that have arrived, and returns their number. It never gives up,
// because their sources may be gone.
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

// createEvents is one attempt of announce. If a page is lost, the events still count its files.
func (w *worker) createEvents(ctx context.Context, arrivals *syncs.Announcement, table plan.Table) (events int, _ error) {
	for event, err := range arrivals.Events(w.arrivals(ctx, table, arrivals.After())) {
		if err == nil {
			err = w.createTask(ctx, &event)
		}
		if err != nil && !record.IsUnreadable(backend.AsError(err)) { // an unreadable task exists
			return 0, err
		}
		events++
	}
	return events, nil
}

// createTasks creates tasks, and logs those that cannot be created.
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

// arrivals yields the pages of a table that may have arrivals after a path.
func (w *worker) arrivals(ctx context.Context, table plan.Table, after string) iter.Seq2[[]plan.Entry, error] {
	table = slices.DeleteFunc(slices.Clone(table), func(ref plan.PageRef) bool { return ref.Counts.Arrived == 0 })
	lost := func(err error) { w.warn(ctx, "failed to announce files", backend.StoreError(err)) }
	return w.pages.Index(ctx, table, after, lost)
}

func (w *worker) findEventEnd(ctx context.Context, c *syncs.FindEventEnd) (syncs.Result, *errcode.Error) {
	var last string
	err := w.cfg.UsePages(ctx, func() (err error) {
		last, err = plan.EventEnd(c.Run, w.arrivals(ctx, c.Table, c.After))
		return err
	})
	return syncs.EventEndFound{Last: last}, err
}

// checkEvents finds the first open event.
func (w *worker) checkEvents(ctx context.Context, c *syncs.CheckEvents) syncs.EventsChecked {
	if c.TryAgain != "" {
		_ = groups.TryTaskAgain(ctx, w.cfg.Cluster, c.TryAgain) // the task still follows its plan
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

// openEvents yields the tasks of a series that have not ended, or that have failed to deliver files. A task that
// cannot be reached has not ended, and is the last. A task that cannot be read is never delivered.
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

// reachDestination returns nil if a look at the destination would fail, or would see the wrong disk.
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

// copyCheck is one pass over the arrivals of a run.
type copyCheck struct {
	*worker
	plan.Confirmation
	// syncer is nil if the destination cannot be asked.
	syncer *syncio.Syncer
}

// settle returns the page that takes the place of a page.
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
