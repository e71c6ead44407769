package syncs

import (
	"iter"
	"strings"
	"testing"

	"godwit/syncs/plan"
)

func TestHistoryIsBounded(t *testing.T) {
	for _, c := range []struct {
		name       string
		files      int64
		path, want int
	}{
		{"by entries", MaxRunChanges, 1, MaxPastEntries / MaxRunChanges},
		{"by bytes", 1, 4096 - 2*pastItemBytes, maxPastBytes / 4096},
		{"by number", 1, 1, 200},
	} {
		s := State{Runs: []Run{{Status: StatusSucceeded}}}
		s.Spec.KeepRuns = 200
		var counts plan.Counts
		counts.Done[plan.New].Files = c.files
		table := plan.Table{{Last: strings.Repeat("x", c.path), Pages: 1, Counts: counts}}
		for number := range int64(210) {
			s.remember(&Run{Number: number + 1, Status: StatusSucceeded, Counts: counts, Table: table})
		}
		s.trimHistory()
		if len(s.Past) != c.want || s.Past[0].Number != 210 {
			t.Errorf("%s: %d runs are kept, want the newest %d", c.name, len(s.Past), c.want)
		}
	}
}

func TestSomeFailuresNeedAWholeRun(t *testing.T) {
	for want, c := range map[string]struct {
		run    Run
		delete plan.DeleteMode
		path   string
	}{
		"not process all": {Run{Status: StatusCanceled}, "", "a"},
		"folders failed":  {Run{Status: StatusIncomplete, FolderErrorCount: 1}, "", "a"},
		"a deletion":      {Run{Status: StatusIncomplete}, plan.DeleteAll, "a"},
		"invalid path":    {Run{Status: StatusIncomplete}, "", "\xff"},
	} {
		s := State{Spec: plan.Spec{Delete: c.delete}, Runs: []Run{c.run}}
		_, err := s.FailedPaths(func(*Run) iter.Seq2[[]plan.Entry, error] {
			return func(yield func([]plan.Entry, error) bool) {
				yield([]plan.Entry{{Path: c.path, Outcome: plan.Failed}}, nil)
			}
		})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
