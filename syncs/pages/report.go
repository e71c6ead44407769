package pages

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/internal/panics"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

const (
	// verifyChunk is the number of entries that Verify yields at a time.
	verifyChunk = 256
	// maxFailurePages limits the number of pages that Failures reads.
	maxFailurePages = 64
)

// Report yields the entries of a run whose outcome is listed in only, or all entries if only is
// empty. Folders that could not be listed come first, as failed entries. An entry with a pending
// action is reported with its planned outcome. An error ends the sequence.
func (s *Store) Report(ctx context.Context, run int64, table plan.Table, folderErrs []plan.FolderError, only []plan.Outcome) iter.Seq2[[]plan.Entry, error] {
	reported := &syncs.Run{Number: run, Table: table, FolderErrors: folderErrs}
	return s.report(ctx, reported, only, Query{}, func(*plan.Entry) bool { return true })
}

// report is like [Store.Report], but reads only the pages that match q and yields only the entries for which selects
// returns true.
func (s *Store) report(ctx context.Context, run *syncs.Run, only []plan.Outcome, q Query, selects func(*plan.Entry) bool) iter.Seq2[[]plan.Entry, error] {
	wanted := func(o plan.Outcome) bool { return o != plan.Ignored && (len(only) == 0 || slices.Contains(only, o)) }
	where := func(c plan.Counts) bool {
		if q.Where != nil && !q.Where(c) {
			return false
		}
		for outcome, done := range c.Done {
			if done.Files > 0 && wanted(plan.Outcome(outcome)) {
				return true
			}
		}
		return c.Pending.Files > 0 || (c.Deletable.Files > 0 && wanted(plan.Deleted))
	}
	return func(yield func([]plan.Entry, error) bool) {
		for _, folderErr := range run.FolderErrors {
			e := plan.Entry{Path: folderErr.Folder, Outcome: plan.Failed, Err: folderErr.Err}
			if wanted(e.Outcome) && selects(&e) && !yield([]plan.Entry{e}, nil) {
				return
			}
		}
		for page, err := range s.Pages(ctx, run.Table, Query{After: q.After, Where: where}) {
			if err != nil {
				yield(nil, err)
				return
			}
			selected := page.Entries[:0]
			for i := range page.Entries {
				e := &page.Entries[i]
				e.Outcome = e.OutcomeIn(run.Number)
				if e.Action == plan.RemoveSource { // report the outcome of the completed copy
					e.Action = plan.NoAction
				}
				if wanted(e.Outcome) && selects(e) {
					selected = append(selected, *e)
				}
			}
			if len(selected) > 0 && !yield(selected, nil) {
				return
			}
		}
	}
}

// Failures groups a run's failed entries and folder errors by error code, most frequent first. It reads at most 64
// pages, so for a run with many failures the counts are lower bounds.
func (s *Store) Failures(ctx context.Context, run int64, table plan.Table, folderErrs []plan.FolderError) (failures []plan.Failure, err error) {
	read := 0
	for entries, err := range s.Report(ctx, run, table, folderErrs, []plan.Outcome{plan.Failed}) {
		if err != nil {
			return failures, err
		}
		for _, e := range entries {
			if e.Err != nil {
				failures = plan.AddFailure(failures, e.Path, e.Err)
			}
		}
		read++
		if read == len(folderErrs)+maxFailurePages {
			break
		}
	}
	slices.SortStableFunc(failures, func(a, b plan.Failure) int { return cmp.Compare(b.Count, a.Count) })
	return failures, nil
}

// Destination is the side of a sync that [Store.Verify] examines.
type Destination interface {
	// ListDestination yields the files after a path, in byte order.
	ListDestination(ctx context.Context, after string) iter.Seq[plan.File]
	// VerifyContent reads a file and returns its CRC-64/NVME.
	VerifyContent(ctx context.Context, path string) (uint64, error)
	// Concurrency is the number of files that may be read concurrently.
	Concurrency() int
}

// Verify compares a destination with an index like [plan.Audit], and reads the files whose content must be checked. An
// error, such as a lost index page, ends the sequence.
func (s *Store) Verify(ctx context.Context, index plan.Table, rules *plan.Rules, d Destination, content bool) iter.Seq2[[]plan.Entry, error] {
	pages := func(yield func([]plan.Entry, error) bool) {
		for page, err := range s.Pages(ctx, index, Query{}) {
			if !yield(page.Entries, err) {
				return
			}
		}
	}
	return func(yield func([]plan.Entry, error) bool) {
		var chunk []plan.Entry
		flush := func() bool {
			entries := chunk
			if err := readContent(ctx, d, entries); err != nil {
				yield(nil, err)
				return false
			}
			chunk = nil
			return len(entries) == 0 || yield(entries, nil)
		}
		for e, err := range plan.Audit(rules, d.ListDestination(ctx, ""), pages, content) {
			if err != nil {
				yield(nil, err)
				return
			}
			if chunk = append(chunk, e); len(chunk) == verifyChunk && !flush() {
				return
			}
		}
		flush()
	}
}

// readContent executes the entries' Verify actions. If a file cannot be read, its entry is marked as failed.
func readContent(ctx context.Context, d Destination, entries []plan.Entry) error {
	var group errgroup.Group
	group.SetLimit(d.Concurrency())
	for i := range entries {
		e := &entries[i]
		if e.Action != plan.Verify {
			continue
		}
		group.Go(panics.Func(ctx, func() error {
			crc, err := d.VerifyContent(ctx, e.Path)
			switch cause, coded := errors.AsType[*errcode.Error](err); {
			case coded:
				e.Fail(cause)
			case err != nil:
				return err
			default:
				e.VerifyCRC64(crc)
			}
			return nil
		}))
	}
	err := group.Wait()
	return cmp.Or(context.Cause(ctx), err)
}
