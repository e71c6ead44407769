package syncs

import (
	"slices"

	"godwit/syncs/plan"
	"godwit/transfer/request"
)

// Several disks may take turns at one mount point, as camera cards and backup disks do. A run belongs to the disks
// that its request has found, or else to those that it finds at its first look, and so does the run that follows it
// unasked. Another disk counts as not mounted. A mirror has an index for each disk at its destination.

// maxDiskIndexes bounds [State.OtherIndexes].
const maxDiskIndexes = 15

// DiskIndex is the index that a mirror has for a disk at its destination.
type DiskIndex struct {
	// UUID is "" for disks without one, and for an index that a release before 0.8.0 has made.
	UUID  string     `record:"uuid"`
	Index plan.Table `record:"index"`
}

// takeDisks gives the run that is about to be queued the disks that its request has found. An unfinished run for
// another disk is canceled, or else today's backup would wait behind it for last week's disk.
func (m *machine) takeDisks(found request.Disks) {
	queued := m.QueuedDisks
	if active := m.Active(); active != nil && active.Disks.Differ(found) {
		m.cancelRun()
		queued = queued.Or(active.Disks)
	}
	// A repeated command waits for the queued run. If that kept its number, the command would hear of the next card's success.
	if queued.Differ(found) {
		m.Requeue()
	}
	m.QueuedDisks = found.Identified().Or(m.stillNeeded(m.QueuedDisks))
}

// yieldsToOtherDisk reports whether the active run is being canceled for a request that has found another disk.
// A detached command does not wait for the end of that run, and the run's own reason changes until then.
func (s *Sync) yieldsToOtherDisk(run *Run) bool {
	return s.Work.Ending == StatusCanceled && s.Queued && run.Disks.Differ(s.QueuedDisks)
}

// keepDisks gives the next run the disks of the last one, unless its request has found others.
func (m *machine) keepDisks() {
	if last := m.Last(); last != nil {
		m.QueuedDisks = m.QueuedDisks.Or(m.stillNeeded(last.Disks))
	}
}

// passOnDisks lets the queued run continue on the disks of the run that has just ended.
func (m *machine) passOnDisks(run *Run) {
	if !m.Queued {
		return
	}
	if run.Status == StatusCanceled && run.Disks.Differ(m.QueuedDisks) {
		run.Reason = request.ReasonOtherDisk
	}
	m.keepDisks()
}

// stillNeeded returns disks without that of a source which the sync no longer has.
func (m *machine) stillNeeded(disks request.Disks) request.Disks {
	if m.SourceChange.BlocksRuns() {
		disks.Source = request.Disk{}
	}
	return disks
}

// releaseDisks lets a scheduled sync begin again on any disk. Its next run would do that too, but cannot start while
// this one waits.
func (m *machine) releaseDisks() {
	scheduled := m.Spec.Every != 0 || m.Spec.Cron != ""
	if run := m.Last(); scheduled && run.isUntouched() {
		run.Disks = request.Disks{}
	}
}

// requireDisks makes the backends of the activity refuse other disks than those of its run.
func (m *machine) requireDisks() {
	spec := *m.activity.spec
	spec.Template.SetDisks(m.run().Disks.Or(spec.Template.Disks()))
	m.activity.spec = &spec
}

// onDisksFound binds the run to the disks that it has not had yet, and chooses its index.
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

// IndexFor returns the index for a disk at the destination.
func (s *State) IndexFor(uuid string) plan.Table {
	if i := s.otherIndexFor(uuid); i >= 0 {
		return s.OtherIndexes[i].Index
	}
	return s.Index
}

// otherIndexFor returns the position of a disk's index in OtherIndexes, or -1 if the disk uses Index. A new disk
// begins with an existing index, because it may have been filled before its UUID was known, or be a copy of another.
// That is safe: a file that differs from its entry is not the sync's own. A feed has only one index, or else it would
// deliver each file once for each disk.
func (s *State) otherIndexFor(uuid string) int {
	if uuid == s.IndexDisk || s.Spec.DeliversOnce() {
		return -1
	}
	if i := slices.IndexFunc(s.OtherIndexes, func(d DiskIndex) bool { return d.UUID == uuid }); i >= 0 {
		return i
	}
	return slices.IndexFunc(s.OtherIndexes, func(d DiskIndex) bool { return d.UUID == "" })
}

// switchIndex makes Index that of a disk. With one index for all disks, a file that has left the source would be
// deleted on the first disk, and then count as somebody else's on the second.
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
