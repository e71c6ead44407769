package syncs

import (
	"cmp"
	"slices"

	"godwit/syncs/plan"
)

// This file maintains a sync's history: its past runs, each with a report of the files that it changed.
//
// A run enters the history when the next run starts. At first its report just references the run's pages that contain a
// change, which needs no requests. Such a page may have one changed file among a thousand unchanged ones. If that
// wastes too much space, the changes are compacted into new pages when the next run finishes, and the old pages are
// removed.

// History limits.
const (
	// DefaultKeepRuns is the default for [plan.Options.KeepRuns].
	DefaultKeepRuns = 30
	// MaxRunChanges limits the number of entries in one past run's report, and MaxPastEntries limits the total for all
	// past runs.
	MaxRunChanges  = 250_000
	MaxPastEntries = 2_000_000
	// maxPastBytes limits the size of the run history in the sync's record. Each run and each page reference is
	// estimated at pastItemBytes plus the length of its strings.
	maxPastBytes  = 512 << 10
	pastItemBytes = 200
)

// PastRun is a run in the sync's history. Its stored report contains at least the entries for which
// [plan.Entry.ChangedIn] is true.
type PastRun struct {
	Run `record:"run"`
	// Compact is true if the run's stored report has already been reduced to its changes, or if reducing it would save
	// little space.
	Compact bool `record:"compact"`
	// Omitted is the number of changes that were left out of the stored report.
	Omitted int64 `record:"omitted"`
}

func (r *Run) changedFiles() bool {
	return r.Counts.Changes() > r.Counts.Done[plan.Failed].Files || r.RenamedFolders > 0
}

func (r *Run) belongsInHistory() bool {
	noteworthy := r.changedFiles() || r.Status != StatusSucceeded
	return !r.DryRun && noteworthy
}

func (s *State) historyLength() int { return cmp.Or(s.Spec.KeepRuns, DefaultKeepRuns) }

// remember adds a finished run to the history.
func (s *State) remember(run *Run) {
	if !run.belongsInHistory() {
		return
	}
	past := PastRun{Run: Run{
		Number:           run.Number,
		Status:           run.Status,
		Started:          run.Started,
		Finished:         run.Finished,
		Counts:           run.Counts,
		FolderErrors:     run.FolderErrors,
		FolderErrorCount: run.FolderErrorCount,
		RenamedFolders:   run.RenamedFolders,
		Reason:           run.Reason,
		Err:              run.Err,
	}}
	past.Cursor.Findings.Extra = run.Cursor.Findings.Extra
	past.Table = slices.DeleteFunc(slices.Clone(run.Table), func(ref plan.PageRef) bool { return ref.Counts.Changes() == 0 })
	past.Compact = isCompact(past.Table)
	s.Past = slices.Concat([]PastRun{past}, s.Past)
}

// isCompact reports whether compacting a table would save little space.
func isCompact(table plan.Table) bool {
	const fewPages = 8
	counts := table.Counts()
	changes := counts.Changes()
	if table.Len() <= fewPages && counts.Entries() <= 2*changes {
		return true
	}
	return changes <= MaxRunChanges && table.Len() <= 1+2*changes/plan.PageEntries
}

// trimHistory drops the oldest runs that exceed a limit. Runs that failed without changing any file are counted
// separately and dropped first, so that an outage does not evict the other runs.
func (s *State) trimHistory() {
	var kept []PastRun
	var entries int64
	bytes := 0
	for _, changed := range []bool{true, false} {
		room := s.historyLength()
		if last := s.Last(); last.belongsInHistory() && last.changedFiles() == changed {
			room--
		}
		for _, past := range s.Past {
			if past.changedFiles() != changed {
				continue
			}
			ownEntries, ownBytes := past.size()
			tooLarge := entries+ownEntries > MaxPastEntries || bytes+ownBytes > maxPastBytes
			if room == 0 || tooLarge {
				break
			}
			room--
			entries += ownEntries
			bytes += ownBytes
			kept = append(kept, past)
		}
	}
	slices.SortFunc(kept, func(a, b PastRun) int { return newestFirst(a.Run, b.Run) })
	s.Past = kept
}

// size returns the number of entries in the run's stored report, and the approximate number of bytes that the run takes
// in the sync's record. Both are 0 until the run is compacted.
func (p *PastRun) size() (entries int64, bytes int) {
	if !p.Compact {
		return 0, 0
	}
	bytes = pastItemBytes + len(p.Reason)
	if p.Err != nil {
		bytes += len(p.Err.Message)
	}
	for _, ref := range p.Table {
		bytes += pastItemBytes + len(ref.Last)
	}
	for _, g := range p.FolderErrors {
		bytes += pastItemBytes + 2*len(g.Folder) // the error message may repeat the folder
	}
	return p.Table.Counts().Entries(), bytes
}

func newestFirst(a, b Run) int { return cmp.Compare(b.Number, a.Number) }

// KeptRuns returns all runs that are visible to users, newest first, including the history and any dry run.
func (s *State) KeptRuns() []Run {
	all := slices.Clone(s.Runs[:min(len(s.Runs), s.historyLength())])
	if s.Preview != nil {
		all = append(all, s.Preview.Run)
	}
	for i := range s.Past {
		all = append(all, s.Past[i].Run)
	}
	slices.SortStableFunc(all, newestFirst)
	return slices.CompactFunc(all, func(a, b Run) bool { return a.Number == b.Number })
}

// PastReport returns a past run with its changes, or nil if they were not retained. It does not return the last run.
func (s *State) PastReport(number int64) *PastRun {
	for i := range s.Past {
		if past := &s.Past[i]; past.Number == number && (past.Omitted == 0 || len(past.Table) > 0) {
			return past
		}
	}
	for i := range s.Runs {
		if run := &s.Runs[i]; i > 0 && run.Number == number && !run.DryRun && !run.belongsInHistory() {
			return &PastRun{Run: *run}
		}
	}
	return nil
}

// startWrapUp compacts the run history, and then reports the finished run and cleans up after it.
func (m *machine) startWrapUp() {
	if i := m.uncompacted(); i >= 0 {
		m.call(CompactReport{Run: m.Last().Number, Past: m.Past[i].Run})
		return
	}
	m.call(m.wrapUp())
}

func (s *State) uncompacted() int {
	return slices.IndexFunc(s.Past, func(p PastRun) bool { return !p.Compact })
}

// onReportCompacted records the compacted report before cleanup removes the original.
func (m *machine) onReportCompacted(table plan.Table) {
	m.Past = slices.Clone(m.Past)
	past := &m.Past[m.uncompacted()]
	past.Omitted = max(past.Table.Counts().Changes()-table.Counts().Entries(), 0)
	past.Table = table
	past.Compact = true
	m.trimHistory()
	m.persist()
	m.startWrapUp()
}
