package syncs

import "godwit/syncs/plan"

// EarlierRun is a run that had to end before the run that a caller requested. To that caller both are
// one piece of work, so the later run includes in its result what the earlier one has done.
type EarlierRun struct {
	Number int64       `record:"number"`
	Counts plan.Counts `record:"counts"`
	// RenamedFolders is that of the [Run].
	RenamedFolders int64 `record:"renamed_folders"`
	// Table is kept as long as the table of the later run.
	Table plan.Table `record:"table"`
}

// Carried lists the outcomes of an earlier run that the later run includes. It finds those files
// unchanged, or does not find them.
var Carried = []plan.Outcome{plan.New, plan.Changed, plan.Repaired, plan.Adopted, plan.Deleted}

// Total returns the counts of the run. Once it has ended, they include its earlier run.
func (r *Run) Total() plan.Counts {
	total := r.Counts
	if !r.Status.Ended() {
		return total
	}
	total.Removed += r.Earlier.Counts.Removed
	total.Renamed.Add(r.Earlier.Counts.Renamed)
	total.UnremovedBytes += r.Earlier.Counts.UnremovedBytes
	total.ComparedBytes += r.Earlier.Counts.ComparedBytes
	unchanged := &total.Done[plan.Unchanged]
	for _, outcome := range Carried {
		done := r.Earlier.Counts.Done[outcome]
		total.Done[outcome].Add(done)
		if outcome != plan.Deleted {
			unchanged.Files = max(unchanged.Files-done.Files, 0)
			unchanged.Bytes = max(unchanged.Bytes-done.Bytes, 0)
		}
	}
	return total
}
