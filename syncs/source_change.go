package syncs

import (
	"godwit/syncs/plan"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// changeTo returns the SourceChange needed to adapt the index to the source and destination in spec and to the given
// users.
func (s *State) changeTo(spec *plan.Spec, users plan.Users) *plan.SourceChange {
	var next plan.SourceChange
	if s.SourceChange != nil {
		next = *s.SourceChange
	}
	if !next.Pending {
		next.SameSource = true
		next.SourceMoved = false
		next.DestinationMoved = false
	}
	from := &s.Spec.Template
	to := &spec.Template
	if !plan.SameFolder(from.LocatedSource(), to.LocatedSource()) {
		next.SameSource = false
	}
	sourceMoved, destinationMoved := plan.MovedEnds(from, to)
	if sourceMoved || place.OtherUser(s.Users.Source, users.Source) {
		next.SourceMoved = true
	}
	next.Extras = s.extrasFor(spec)
	if destinationMoved || place.OtherUser(s.Users.Destination, users.Destination) {
		next.DestinationMoved = true
		next.Extras = plan.ExtrasUnknown
	}
	next.Pending = true
	return &next
}

// extrasFor returns the state of the extra files if the sync runs with spec. Files that the earlier patterns left out
// were never marked, so it is unknown again if spec may select them.
func (s *State) extrasFor(spec *plan.Spec) plan.Extras {
	if s.Extras == plan.ExtrasMarked && !s.Spec.Filter.HasPatternsCovering(&spec.Filter) {
		return plan.ExtrasUnknown
	}
	return s.Extras
}

// Handover returns the SourceChange that lets a sync with the given spec replace s and inherit its index. spec must
// identify the currently mounted disks.
func (s *State) Handover(spec *plan.Spec) *plan.SourceChange {
	next := s.changeTo(spec, plan.Users{})
	next.Predecessor = s.Spec.Name
	next.Created = s.Created
	next.Index = s.Index
	// Only the current index is inherited. If it describes a different backup disk, mark the destination as changed, or
	// old files would be kept without asking.
	found := spec.Template.Disks().Destination
	if spec.Delete == plan.DeleteOwn && found.Differs(request.Disk{MountPoint: found.MountPoint, UUID: s.IndexDisk}) {
		next.DestinationMoved = true
		next.Extras = plan.ExtrasUnknown
	}
	if last := s.Last(); last != nil {
		next.Mounts = last.Mounts
	}
	return next
}
