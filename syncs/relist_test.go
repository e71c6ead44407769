package syncs_test

import (
	"slices"
	"testing"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func TestOutdatedListingIsRepeatedOnce(t *testing.T) {
	denied := errcode.Errorf(errcode.StoreDenied, "permission denied")
	for name, c := range map[string]struct {
		page    page
		change  func(*plan.Spec)
		fileErr *errcode.Error
		runs    int64
		status  syncs.Status
	}{
		"deletions":          {page: page{outdated: 1, deletions: 1}, runs: 2},
		"no deletions":       {page: page{outdated: 1, copies: 1}, runs: 2},
		"too many deletions": {page: page{outdated: 1, deletions: maxDeletions + 1}, runs: 2, status: syncs.StatusHeld},
		"dated backups":      {page: page{outdated: 1, deletions: 1}, change: func(s *plan.Spec) { s.BackupSuffix = ".{time}" }, runs: 2},

		"no evidence":    {page: page{copies: 1, deletions: 1}, runs: 1},
		"a failed file":  {page: page{outdated: 1, copies: 1}, fileErr: denied, runs: 1, status: syncs.StatusIncomplete},
		"a folder error": {page: page{outdated: 1, deletions: 1, folderErr: true}, runs: 1, status: syncs.StatusIncomplete},
		"one backup":     {page: page{outdated: 1, deletions: 1}, change: func(s *plan.Spec) { s.BackupSuffix = "~" }, runs: 1},
		"no overwrites":  {page: page{outdated: 1}, change: func(s *plan.Spec) { s.IfExists = request.IfExistsFail }, runs: 1},
		"a move":         {page: page{outdated: 1}, change: func(s *plan.Spec) { s.RemoveSource = true }, runs: 1},
		"a feed":         {page: page{outdated: 1}, change: func(s *plan.Spec) { s.Outbox = true }, runs: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t, c.page)
			w.fileErr = c.fileErr
			spec := settings()
			if c.change != nil {
				c.change(&spec)
			}
			if c.status == "" {
				c.status = syncs.StatusSucceeded
			}
			w.start(spec)
			last := w.wantLast(c.status)
			if followed := w.sync.Shown().Numbered(1); last.Number != c.runs || followed.Number != c.runs {
				t.Errorf("run %d is the last, and a follower of the first gets run %d; want %d", last.Number, followed.Number, c.runs)
			}
			if c.runs == 2 && (w.runs[1].deleted > 0 || len(w.tasks) != 1) {
				t.Errorf("the first run deleted %d files, and there are %d events; want 0 and 1", w.runs[1].deleted, len(w.tasks))
			}
		})
	}
}

func TestSecondListingDecidesTheResult(t *testing.T) {
	const succeeded, incomplete = syncs.StatusSucceeded, syncs.StatusIncomplete
	for name, c := range map[string]struct {
		first, second page
		want          syncs.Status
	}{
		"success":              {page{outdated: 1, deletions: 1}, page{deletions: 1}, succeeded},
		"success after copies": {page{outdated: 1, copies: 1, deletions: 1}, page{deletions: 1}, succeeded},
		"failure":              {page{outdated: 1, deletions: 1}, page{folderErr: true}, incomplete},
		"no second listing":    {page{deletions: 1, folderErr: true}, page{}, incomplete},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t)
			next := c.first
			w.list = func() []page {
				pages := []page{next}
				next = c.second
				return pages
			}
			w.start(settings())
			w.wantLast(c.want)
			want := []syncs.Status{c.want}
			if shown := slices.Compact(w.monitored); !slices.Equal(w.counted, want) || !slices.Equal(shown, want) {
				t.Errorf("the metrics counted %v and showed %v, want %v", w.counted, shown, want)
			}
			runs := w.record.KeptRuns()
			for _, past := range w.record.Past {
				runs = append(runs, past.Run)
			}
			for _, run := range runs {
				if run.Status != c.want {
					t.Errorf("the history shows run %d as %s, want %s", run.Number, run.Status, c.want)
				}
			}
			if c.first.copies > 0 && w.record.PastReport(1) == nil {
				t.Error("the report of the first run is lost")
			}
		})
	}
}

func TestEachRequestMayListAgain(t *testing.T) {
	w := newSimulation(t, page{outdated: 1, deletions: 1})
	w.start(settings())
	w.wantLast(syncs.StatusSucceeded)
	w.apply(syncs.RequestRun{})
	if run := w.wantLast(syncs.StatusSucceeded); run.Number != 4 || w.attention() != "" {
		t.Errorf("run %d is the last, with the attention %q; want 4 and none", run.Number, w.attention())
	}
}

func TestRunDuringAPauseListsAgain(t *testing.T) {
	w := newSimulation(t, page{outdated: 1, deletions: 1})
	spec := settings()
	spec.Cron = "0 0 1 1 *"
	w.apply(syncs.Create{Spec: &spec})
	w.apply(syncs.Pause{})
	w.apply(syncs.RequestRun{})
	if run := w.wantLast(syncs.StatusSucceeded); run.Number != 2 || !w.record.Paused {
		t.Errorf("run %d is the last, and Paused is %v; want 2 and true", run.Number, w.record.Paused)
	}
}

func TestWarningOutlastsTheSecondListing(t *testing.T) {
	w := newSimulation(t)
	next := page{outdated: 1, keptFiles: 1}
	w.list = func() []page {
		pages := []page{next}
		next = page{}
		return pages
	}
	w.start(settings())
	w.wantLast(syncs.StatusSucceeded)
	if got := w.attention(); got != errcode.NotDeleted {
		t.Errorf("the attention is %q, want %q", got, errcode.NotDeleted)
	}
}
