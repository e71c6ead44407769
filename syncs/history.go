package syncs

import (
	"cmp"
	"slices"

	"godwit/syncs/plan"
)

// This file keeps the history of a sync: its earlier runs, each with a report of the files that it has changed.
//
// A run enters the history when the next run starts. Its report then refers to those of its pages that have a
// change, which costs no request. Such a page may have one changed file among a thousand unchanged ones. If that
// wastes much space, the changes are copied into new pages when the next run ends, and the old pages are removed.

// Limits of the history.
const (
	// DefaultKeepRuns applies to [plan.Options.KeepRuns].
	DefaultKeepRuns = 30
	// MaxRunChanges is the number of entries in the report of a past run, and MaxPastEntries that in all of them.
	MaxRunChanges  = 250_000
	MaxPastEntries = 2_000_000
	// maxPastBytes limits the part of the record that the history takes. A run and a reference each need
	// about pastItemBytes besides their texts.
	maxPastBytes  = 512 << 10
	pastItemBytes = 200
)

// PastRun is a run in the history. Its table has at least the entries for which [plan.Entry.ChangedIn] is true.
type PastRun struct {
	Run `record:"run"`
	// Compact means that the table needs no rewriting.
	Compact bool `record:"compact"`
	// Omitted is the number of changes that the table lacks.
	Omitted int64 `record:"omitted"`
}

func (r *Run) changedFiles() bool {
	return r.Counts.Changes() > r.Counts.Done[plan.Failed].Files || r.RenamedFolders > 0
}

func (r *Run) belongsInHistory() bool {
	return !r.DryRun && (r.changedFiles() || r.Status != StatusSucceeded)
}

func (s *State) historyLength() int { return cmp.Or(s.Spec.KeepRuns, DefaultKeepRuns) }

// remember adds an ended run to the history.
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

// isCompact reports whether rewriting the changes in a table would save little.
func isCompact(table plan.Table) bool {
	const fewPages = 8
	counts := table.Counts()
	changes := counts.Changes()
	if table.Len() <= fewPages && counts.Entries() <= 2*changes {
		return true
	}
	return changes <= MaxRunChanges && table.Len() <= 1+2*changes/plan.PageEntries
}

// trimHistory drops the oldest runs that exceed a limit. Runs that have failed without changing a file are
// counted apart and dropped first, so that an outage does not displace the others.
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
			if room == 0 || entries+ownEntries > MaxPastEntries || bytes+ownBytes > maxPastBytes {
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

// size returns the number of entries in the pages of the run, and its approximate size in the record. A run
// counts only once it is compact.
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
		bytes += pastItemBytes + 2*len(g.Folder) // the message may repeat it
	}
	return p.Table.Counts().Entries(), bytes
}

func newestFirst(a, b Run) int { return cmp.Compare(b.Number, a.Number) }

// KeptRuns returns the runs that users see, newest first: the history, the latest runs, and the preview.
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

// PastReport returns a run before the last with its changes, nil if they are not kept.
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

// startWrapUp compacts the history, and then wraps up the run.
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

// onReportCompacted records the new pages before the wrap-up removes the old ones.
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
