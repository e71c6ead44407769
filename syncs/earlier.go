package syncs

import "godwit/syncs/plan"

// EarlierRun is a run that had to finish before the requested run could start. The caller sees both as one operation,
// so the later run's result includes the earlier run's.
type EarlierRun struct {
	Number int64       `record:"number"`
	Counts plan.Counts `record:"counts"`
	// RenamedFolders is copied from the [Run].
	RenamedFolders int64 `record:"renamed_folders"`
	// Table is the earlier run's report, which is kept for as long as the later run's.
	Table plan.Table `record:"table"`
}

// Carried lists the outcomes that are copied from an [EarlierRun] into the report of the run that follows it. They
// would otherwise be lost, because the later run finds those files unchanged or does not see them at all.
var Carried = []plan.Outcome{plan.New, plan.Changed, plan.Repaired, plan.Adopted, plan.Deleted}

// Total returns the run's counts. Once the run is finished, they include the counts of its earlier run.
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
