package syncs

import (
	"fmt"
	"time"

	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// SourceChange is the state of a sync whose index was made with another source, such as the snapshot
// of the day before, or with another server or user at either end. The index still shows which files at
// the destination belong to the sync. The change is over when a run that deletes has succeeded.
type SourceChange struct {
	// Pending means that the index still has the versions of the other source. No run starts until
	// [Trust.Apply] has removed them.
	Pending bool `record:"pending"`
	// SameSource means that the source is the same folder as before. SourceMoved and DestinationMoved
	// mean that an end has another URL, server or user, or that the index belongs to another disk.
	SameSource       bool `record:"same_source"`
	SourceMoved      bool `record:"source_moved"`
	DestinationMoved bool `record:"destination_moved"`
	// Predecessor is the sync that had the other source, until it is removed; "" for the sync itself.
	// Created, Index and Mounts are those of the predecessor.
	Predecessor string    `record:"predecessor"`
	Created     time.Time `record:"predecessor_created"`
	Index       Table     `record:"index"`
	Mounts      []string  `record:"mounts"`
	// PredecessorCanceled means that an unfinished run of the predecessor was canceled for this change.
	PredecessorCanceled bool `record:"predecessor_canceled"`
	// Files is the number of files that were taken over, and Limit is how many files a run may delete
	// without approval. While Pending is set, they are those of an earlier change that is not over.
	Files int64 `record:"files"`
	Limit int64 `record:"limit"`
}

// changeTo returns the change with which the index gets the ends of a spec, and their users.
func (s *State) changeTo(spec *Spec, users Users) *SourceChange {
	var next SourceChange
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
	if !sameFolder(from.LocatedSource(), to.LocatedSource()) {
		next.SameSource = false
	}
	sourceMoved, destinationMoved := movedEnds(from, to)
	if sourceMoved || place.OtherUser(s.Users.Source, users.Source) {
		next.SourceMoved = true
	}
	if destinationMoved || place.OtherUser(s.Users.Destination, users.Destination) {
		next.DestinationMoved = true
	}
	next.Pending = true
	return &next
}

// Handover returns the change with which the sync of a spec takes over from this one. The spec has the present disks.
func (s *State) Handover(spec *Spec) *SourceChange {
	next := s.changeTo(spec, Users{})
	next.Predecessor = s.Spec.Name
	next.Created = s.Created
	next.Index = s.Index
	// Only one index is handed over. With that of another backup disk, old files would be kept without a warning.
	found := spec.Template.Disks().Destination
	if spec.Delete == DeleteOwn && found.Differs(request.Disk{MountPoint: found.MountPoint, UUID: s.IndexDisk}) {
		next.DestinationMoved = true
	}
	if last := s.Last(); last != nil {
		next.Mounts = last.Mounts
	}
	return next
}

// BlocksRuns reports whether runs must wait for work that the change needs. The change may be nil.
func (c *SourceChange) BlocksRuns() bool { return c != nil && (c.Pending || c.Predecessor != "") }

// movesDestination reports whether the destination has another server or user. The change may be nil.
func (c *SourceChange) movesDestination() bool { return c != nil && c.DestinationMoved }

// Applied returns the change after [Trust.Apply] has left a number of files in the index.
//
// A new source that lacks most of those files may be meant to fill the same folder, and not to replace
// the other source, so such deletions need approval. If an earlier source has added files while its own
// deletions were outstanding, the index is a mixture, and every deletion needs approval. So does every
// deletion of [DeleteAll] at a destination that has moved, because nobody has chosen it for the files there.
func (c SourceChange) Applied(spec *Spec, files int64) *SourceChange {
	switch {
	case c.DestinationMoved && spec.Delete == DeleteAll:
		c.Limit = 0
	case c.Files == 0:
		c.Limit = files / 2
	case files > c.Files:
		// A user syncs photos and then music into one folder, both with --delete. The deletion of the photos
		// is held, but the music is copied, so the index has both. When the user syncs the photos again, the
		// music may be less than half of the index, and would be deleted without approval.
		// TestSyncsThatFillOneFolderDoNotDeleteEachOthersFiles in package syncactor shows this.
		c.Limit = 0
	default:
		c.Limit = min(c.Limit, files/2)
	}
	c.Files = files
	c.Pending = false
	c.Index = nil
	return &c
}

// holds returns why a number of deletions need approval, "" if they do not. The change may be nil.
func (c *SourceChange) holds(deletions int64) string {
	if c == nil || (c.Files == 0 && !c.DestinationMoved) || deletions <= c.Limit {
		return ""
	}
	if c.SameSource {
		return fmt.Sprintf("a server or a user has changed, and %s would be deleted that the source lacks", files(deletions))
	}
	return fmt.Sprintf("the source has changed, and %s would be deleted that the new source lacks; "+
		"if both sources are meant to fill this folder, omit --delete", files(deletions))
}

// SameDestination reports whether two normalized specs of a namespace write to the same folder, which
// may have moved with its remote.
func (s *Spec) SameDestination(o *Spec) bool {
	return sameFolder(s.Template.LocatedDestination(), o.Template.LocatedDestination())
}

// IsSuccessorOf reports whether a sync stands for the same command as another, with only the source
// changed. Syncs with a name or a schedule are meant to stay.
func (s *Spec) IsSuccessorOf(o *Spec) bool {
	return s.unnamed() && o.unnamed() && s.SameDestination(o)
}

// unnamed reports whether a sync stands for the command sync: it has a derived name and no schedule.
func (s *Spec) unnamed() bool {
	return s.OneOff() && namespace.Plain(s.Name) == DeriveName(&s.Template)
}
