package syncs

import (
	"slices"

	"godwit/syncs/plan"
	"godwit/transfer/request"
)

// Several disks, such as camera cards or backup disks, may be mounted at the same mount point at different times. A run
// is tied to the disks that were mounted when it was requested or, failing that, when it first checks. The same applies
// to its automatic follow-up run. Any other disk is treated as not mounted. A mirror keeps a separate index for each
// destination disk.

// maxDiskIndexes limits the length of [State.OtherIndexes].
const maxDiskIndexes = 15

// DiskIndex is a mirror's index for one destination disk.
type DiskIndex struct {
	// UUID is "" if the disk's UUID is unknown.
	UUID  string     `record:"uuid"`
	Index plan.Table `record:"index"`
}

// takeDisks ties the run about to be queued to the disks that were mounted when it was requested. It cancels an
// unfinished run for a different disk; otherwise today's backup would be stuck behind a run waiting for last week's
// disk.
func (m *machine) takeDisks(found request.Disks) {
	queued := m.QueuedDisks
	if active := m.Active(); active != nil && active.Disks.Differ(found) {
		m.cancelRun()
		queued = queued.Or(active.Disks)
	}
	// An earlier command may be waiting for the queued run on a different disk. Renumber the run, so that the command
	// does not report the new disk's success as its own.
	if queued.Differ(found) {
		m.Requeue()
	}
	m.QueuedDisks = found.Identified().Or(m.stillNeeded(m.QueuedDisks))
}

// yieldsToOtherDisk reports whether the active run is being canceled because a request found a different disk. A
// detached command does not wait for that run to finish, and the run's Reason can change until it does.
func (s *Sync) yieldsToOtherDisk(run *Run) bool {
	return s.Work.Ending == StatusCanceled && s.Queued && run.Disks.Differ(s.QueuedDisks)
}

// keepDisks makes the next run use the same disks as the last run, unless different ones were mounted when it was
// requested.
func (m *machine) keepDisks() {
	if last := m.Last(); last != nil {
		m.QueuedDisks = m.QueuedDisks.Or(m.stillNeeded(last.Disks))
	}
}

// passOnDisks makes the queued run use the same disks as the run that just finished.
func (m *machine) passOnDisks(run *Run) {
	if !m.Queued {
		return
	}
	if run.Status == StatusCanceled && run.Disks.Differ(m.QueuedDisks) {
		run.Reason = request.ReasonOtherDisk
	}
	m.keepDisks()
}

// stillNeeded returns those of the given disks that the next run must still use. If the sync has switched to a new
// source, the old source disk is no longer required.
func (m *machine) stillNeeded(disks request.Disks) request.Disks {
	if m.SourceChange.BlocksRuns() {
		disks.Source = request.Disk{}
	}
	return disks
}

// releaseDisks lets a scheduled sync's run restart on whichever disks are mounted, provided that it has no results yet.
// Otherwise it would keep waiting for its original disk and block the next scheduled run, which would accept any disk.
func (m *machine) releaseDisks() {
	scheduled := m.Spec.HasSchedule()
	if run := m.Last(); scheduled && run.isUntouched() {
		run.Disks = request.Disks{}
	}
}

// requireDisks makes the activity's backends reject any disks other than the run's.
func (m *machine) requireDisks() {
	spec := *m.activity.spec
	spec.Template.SetDisks(m.run().Disks.Or(spec.Template.Disks()))
	m.activity.spec = &spec
}

// onDisksFound ties the run to the mounted disks, unless it already has disks, and selects the matching index.
func (m *machine) onDisksFound(found request.Disks) {
	run := m.run()
	run.Disks = run.Disks.Or(found.Identified())
	m.requireDisks()
	uuid := run.Disks.Destination.UUID
	switch {
	case !run.isUntouched():
	case m.activity.kind != previewActivity:
		m.switchIndex(uuid)
		m.activity.index = m.Index
	case m.Preview.SourceChange == nil:
		m.activity.index = m.IndexFor(uuid)
	}
}

// IndexFor returns the index for a destination disk.
func (s *State) IndexFor(uuid string) plan.Table {
	if i := s.otherIndexFor(uuid); i >= 0 {
		return s.OtherIndexes[i].Index
	}
	return s.Index
}

// otherIndexFor returns the position of a disk's index in OtherIndexes, or -1 if the disk uses Index. A new disk starts
// with an existing index, because it may have been written before its UUID was known, or be a clone of another disk.
// This is safe because the sync does not claim files that differ from their index entries. A feed has only one index;
// otherwise it would deliver each file once per disk.
func (s *State) otherIndexFor(uuid string) int {
	if uuid == s.IndexDisk || s.Spec.DeliversOnce() {
		return -1
	}
	if i := slices.IndexFunc(s.OtherIndexes, func(d DiskIndex) bool { return d.UUID == uuid }); i >= 0 {
		return i
	}
	return slices.IndexFunc(s.OtherIndexes, func(d DiskIndex) bool { return d.UUID == "" })
}

// switchIndex makes the given disk's index the current Index. With one index for all disks, a file removed from the
// source would be deleted on the first disk and then treated as unmanaged on the second.
func (s *State) switchIndex(uuid string) {
	if uuid == s.IndexDisk || s.Spec.DeliversOnce() {
		return
	}
	others := slices.Clone(s.OtherIndexes)
	left := DiskIndex{s.IndexDisk, s.Index}
	if i := s.otherIndexFor(uuid); i >= 0 {
		s.Index = others[i].Index
		others = slices.Delete(others, i, i+1)
	} else if uuid != "" && s.IndexDisk != "" { // no index describes this disk
		s.Extras = plan.ExtrasUnknown
	}
	if len(left.Index) > 0 {
		others = slices.Insert(others, 0, left)
	}
	s.IndexDisk = uuid
	s.OtherIndexes = others[:min(len(others), maxDiskIndexes)]
}
