package syncactor

import (
	"context"
	"iter"

	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// checkEnded returns an error if a run does not exist or is unfinished.
func checkEnded(name string, run *syncs.Run) error {
	if run == nil || !run.Status.Ended() {
		return errcode.Errorf(errcode.State, "sync %s is still running or has no finished run; see 'godwit sync show %[1]s'", name)
	}
	return nil
}

// entries returns an iterator over pages of a sync's file entries, such as a run's report. read selects the pages,
// given the sync's state. A lost page is reported as an error that tells the user how to rebuild it.
func (s *Requests) entries(ctx context.Context, name string, read func(*syncs.Sync) (iter.Seq2[[]plan.Entry, error], error)) iter.Seq2[[]plan.Entry, error] {
	return func(yield func([]plan.Entry, error) bool) {
		state, err := s.getWhole(ctx, name)
		var all iter.Seq2[[]plan.Entry, error]
		if err == nil {
			all, err = read(state)
		}
		if err != nil {
			yield(nil, backend.AsError(err))
			return
		}
		for page, err := range all {
			if pages.IsLost(err) {
				err = errcode.Errorf(errcode.State, "report or index of sync %s is missing or corrupt; run 'godwit sync run %[1]s' to rebuild them", name)
			}
			if err != nil {
				yield(nil, backend.AsError(err))
				return
			}
			if !yield(page, nil) {
				return
			}
		}
	}
}

// Report yields a run's entries that have one of the given outcomes, or all entries if none are given. See
// [syncs.State.Reported] for the meaning of number. For older runs, only the entries for changed files are available.
func (s *Requests) Report(ctx context.Context, name string, number int64, only []plan.Outcome) iter.Seq2[[]plan.Entry, error] {
	return s.entries(ctx, name, func(state *syncs.Sync) (iter.Seq2[[]plan.Entry, error], error) {
		run := state.Reported(number)
		if run == nil && number != 0 {
			return s.changes(ctx, state, number, "", only)
		}
		if err := checkEnded(name, run); err != nil {
			return nil, err
		}
		return s.pagesOf(&state.State).ReportWithEarlier(ctx, run, only), nil
	})
}

// Changes yields a run's changes after the given path, even while the run is in progress; see [pages.Store.Changes].
func (s *Requests) Changes(ctx context.Context, name string, number int64, after string, only []plan.Outcome) iter.Seq2[[]plan.Entry, error] {
	return s.entries(ctx, name, func(state *syncs.Sync) (iter.Seq2[[]plan.Entry, error], error) {
		return s.changes(ctx, state, number, after, only)
	})
}

func (s *Requests) changes(ctx context.Context, state *syncs.Sync, number int64, after string, only []plan.Outcome) (iter.Seq2[[]plan.Entry, error], error) {
	run := state.Reported(number)
	switch past := state.PastReport(number); {
	case past != nil:
		run = &past.Run
	case run == nil:
		return nil, errcode.Errorf(errcode.State, "sync %s has no report for run %d; see 'godwit sync history %[1]s'", namespace.Plain(state.Spec.Name), number)
	case run.DryRun:
		run = &syncs.Run{}
	case !run.Status.Ended() && !state.Work.Announce: // a finished run is shown as running until it is wrapped up
		run = &syncs.Run{Number: run.Number, Status: run.Status, Table: state.Work.Done}
	}
	return s.pagesOf(&state.State).Changes(ctx, run, after, only), nil
}

// Verify compares a sync's destination with its index. If content is set, it also reads the files.
func (s *Requests) Verify(ctx context.Context, name string, content bool) iter.Seq2[[]plan.Entry, error] {
	return s.entries(ctx, name, func(state *syncs.Sync) (iter.Seq2[[]plan.Entry, error], error) {
		spec := &state.Spec
		run := state.Last()
		if err := checkEnded(name, run); err != nil {
			return nil, err
		}
		if spec.RemoveSource && !state.Index.Counts().HasFiles() {
			return nil, errcode.Errorf(errcode.State, "nothing to verify: sync %s tracks only its last run, "+
				"which moved no files; each copy was verified before its source was removed", name)
		}
		if err := s.readList(ctx, &state.State); err != nil {
			return nil, err
		}
		rules := spec.Rules(run.Number, run.Started)
		m, err := syncio.New(s.Stores.For(ctx).BackendsOf(&spec.Template), spec, rules)
		if err != nil {
			return nil, err
		}
		index := state.IndexFor(findDisks(s.Stores, spec).Destination.UUID)
		return s.pagesOf(&state.State).Verify(ctx, index, rules, m, content), nil
	})
}

// Failures returns the last run's failures, grouped by error code.
func (s *Requests) Failures(ctx context.Context, state *syncs.State) ([]plan.Failure, error) {
	run := state.Last()
	return s.pagesOf(state).Failures(ctx, run.Number, run.Table, run.FolderErrors)
}
