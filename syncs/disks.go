package syncs

import (
	"slices"

	"godwit/syncs/plan"
	"godwit/transfer/request"
)

// Several disks, such as camera cards or backup disks, may be mounted at the same mount point at different times. A run
// is bound to the disks found when it was requested, or else to those it finds on its first check. So is its automatic
// follow-up run. Any other disk counts as not mounted. A mirror keeps a separate index for each destination disk.

// maxDiskIndexes limits the length of [State.OtherIndexes].
const maxDiskIndexes = 15

// DiskIndex is a mirror's index for one destination disk.
type DiskIndex struct {
	// UUID is "" for disks without a UUID, and for an index created before release 0.8.0.
	UUID  string     `record:"uuid"`
	Index plan.Table `record:"index"`
}

// takeDisks binds the run about to be queued to the disks found by its request. An unfinished run for another disk is
// canceled, or today's backup would be stuck behind a run waiting for last week's disk.
func (m *machine) takeDisks(found request.Disks) {
	queued := m.QueuedDisks
	if active := m.Active(); active != nil && active.Disks.Differ(found) {
		m.cancelRun()
		queued = queued.Or(active.Disks)
	}
	// A repeated command waits for the queued run. Renumber that run, or the command would report the next disk's
	// success as its own.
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

// keepDisks binds the next run to the last run's disks, unless its request found different ones.
func (m *machine) keepDisks() {
	if last := m.Last(); last != nil {
		m.QueuedDisks = m.QueuedDisks.Or(m.stillNeeded(last.Disks))
	}
}

// passOnDisks binds the queued run to the disks of the run that just finished.
func (m *machine) passOnDisks(run *Run) {
	if !m.Queued {
		return
	}
	if run.Status == StatusCanceled && run.Disks.Differ(m.QueuedDisks) {
		run.Reason = request.ReasonOtherDisk
	}
	m.keepDisks()
}

// stillNeeded returns disks without the source disk if the sync's source has changed.
func (m *machine) stillNeeded(disks request.Disks) request.Disks {
	if m.SourceChange.BlocksRuns() {
		disks.Source = request.Disk{}
	}
	return disks
}

// releaseDisks lets an untouched run of a scheduled sync restart on any disk. The next run would accept any disk too,
// but cannot start while this run is waiting.
func (m *machine) releaseDisks() {
	scheduled := m.Spec.Every != 0 || m.Spec.Cron != ""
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

// onDisksFound binds the run to the disks found, unless it is already bound, and selects its index.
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
// This is safe because a file that differs from its entry is not treated as managed by the sync. A feed has only one
// index, or it would deliver each file once per disk.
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
	}
	if len(left.Index) > 0 {
		others = slices.Insert(others, 0, left)
	}
	s.IndexDisk = uuid
	s.OtherIndexes = others[:min(len(others), maxDiskIndexes)]
}
