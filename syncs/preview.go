package syncs

import (
	"cmp"
	"slices"
	"time"

	"godwit/syncs/plan"
)

// DraftLifetime is how long the report of a dry run is kept if its sync does not exist. The record that
// holds it is a draft, which is in no list and cannot run.
const DraftLifetime = time.Hour

// Preview is a dry run on request. It is kept beside the runs of its sync, with settings of its own,
// so that it changes nothing about the sync. It shares only the numbers of runs and reads the index.
type Preview struct {
	Spec plan.Spec
	Run  Run `record:"run"`
	// SourceChange is set if Spec has another source than the index. It stays pending.
	SourceChange *plan.SourceChange `record:"source_change"`
	// Superseded means that another run, or a change of the sync, has come after it.
	Superseded bool `record:"superseded"`
}

// StartPreview replaces the preview with one that has the given settings. The change may be nil.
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

// Previewing reports whether a preview has not ended.
func (s *State) Previewing() bool { return s.Preview != nil && !s.Preview.Run.Status.Ended() }

// CancelPreview ends an unfinished preview.
func (s *State) CancelPreview(now time.Time) {
	if s.Previewing() {
		s.Preview.Run.Status = StatusCanceled
		s.Preview.Run.Finished = now
	}
}

// SupersedePreview notes that something has come after the preview.
func (s *State) SupersedePreview() {
	if s.Preview != nil {
		s.Preview.Superseded = true
	}
}

// Previewed returns the run of the preview, nil if there is none or it is superseded.
func (s *State) Previewed() *Run {
	if s.Preview == nil || s.Preview.Superseded {
		return nil
	}
	return &s.Preview.Run
}

// History returns a copy of the runs that have started, with the preview, newest first.
func (s *State) History() []Run {
	all := slices.Clone(s.Runs)
	if s.Preview != nil {
		all = append(all, s.Preview.Run)
	}
	slices.SortFunc(all, newestFirst)
	return all
}

// SpecOf returns the settings to show with a run, which may be nil.
func (s *State) SpecOf(run *Run) *plan.Spec {
	if run != nil && s.Preview != nil && run.Number == s.Preview.Run.Number {
		return &s.Preview.Spec
	}
	return &s.Spec
}

// Reported returns the run with a number if it is the last run or the preview, and otherwise nil. For
// 0 it returns the later of the two. Deletions that wait for approval take precedence, because a user
// reviews them in that report.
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

// Expires returns when a draft is removed; zero for other syncs, and during the preview.
func (s *State) Expires() time.Time {
	if !s.Draft || s.Previewing() {
		return time.Time{}
	}
	return s.Preview.Run.Finished.Add(DraftLifetime)
}
