package syncs

import (
	"cmp"
	"slices"
	"time"

	"godwit/syncs/plan"
)

// DraftLifetime is how long the report of a dry run is kept if the sync itself was never created. The report is stored
// in a draft record, which is not listed and cannot be run.
const DraftLifetime = time.Hour

// Preview is a dry run requested by the user. It has its own settings and is stored alongside the sync's runs, so it
// does not modify the sync. It only shares the sync's run numbers and reads its index.
type Preview struct {
	Spec plan.Spec
	Run  Run `record:"run"`
	// SourceChange is set if Spec has a different source than the index was built for. The change is never applied to
	// the sync itself.
	SourceChange *plan.SourceChange `record:"source_change"`
	// Superseded is true if the sync has run or been changed since the dry run.
	Superseded bool `record:"superseded"`
}

// StartPreview replaces the preview with a new one that has the given settings. change may be nil.
func (s *State) StartPreview(spec *plan.Spec, change *plan.SourceChange, now time.Time) {
	run := Run{Number: s.newest() + 1, DryRun: true, Status: StatusRunning, Step: plan.StepCopy, Started: now}
	if s.Queued {
		run.Number = max(run.Number, s.QueuedRun+1)
	}
	if last := s.Last(); last != nil {
		run.Mounts = last.Mounts
	} else if change != nil {
		run.Mounts = change.Mounts
	}
	s.Preview = &Preview{Spec: *spec, Run: run, SourceChange: change}
}

// Previewing reports whether a preview is in progress.
func (s *State) Previewing() bool { return s.Preview != nil && !s.Preview.Run.Status.Ended() }

// CancelPreview cancels the preview if it is in progress.
func (s *State) CancelPreview(now time.Time) {
	if s.Previewing() {
		s.Preview.Run.Status = StatusCanceled
		s.Preview.Run.Finished = now
	}
}

// SupersedePreview marks the preview, if any, as superseded.
func (s *State) SupersedePreview() {
	if s.Preview != nil {
		s.Preview.Superseded = true
	}
}

// Previewed returns the preview's run, or nil if there is no preview or it is superseded.
func (s *State) Previewed() *Run {
	if s.Preview == nil || s.Preview.Superseded {
		return nil
	}
	return &s.Preview.Run
}

// History returns a copy of the started runs, including the preview, newest first.
func (s *State) History() []Run {
	all := slices.Clone(s.Runs)
	if s.Preview != nil {
		all = append(all, s.Preview.Run)
	}
	slices.SortFunc(all, newestFirst)
	return all
}

// SpecOf returns the settings to display for the given run. The run may be nil.
func (s *State) SpecOf(run *Run) *plan.Spec {
	if run != nil && s.Preview != nil && run.Number == s.Preview.Run.Number {
		return &s.Preview.Spec
	}
	return &s.Spec
}

// Reported returns the run with the given number if it is the last run or the current dry run, and nil otherwise. If
// the number is 0, it returns the later of the two, unless the last run's deletions are awaiting approval: that run
// takes precedence, because the user needs its report to review them.
func (s *State) Reported(number int64) *Run {
	last := s.Last()
	switch {
	case s.Preview != nil && number == s.Preview.Run.Number:
		return &s.Preview.Run
	case last != nil && number == last.Number:
		return last
	case number != 0:
		return nil
	case last != nil && last.Status == StatusHeld:
		return last
	}
	return cmp.Or(s.Previewed(), last)
}

// Expires returns the time at which a draft is removed. It is zero for other syncs and while the preview is in
// progress.
func (s *State) Expires() time.Time {
	if !s.Draft || s.Previewing() {
		return time.Time{}
	}
	return s.Preview.Run.Finished.Add(DraftLifetime)
}
